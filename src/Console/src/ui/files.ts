export type CellValue = string | number | boolean | null | undefined;

export function saveFile(content: Blob, name: string): void {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(content);
  link.download = name;
  link.click();
  // The browser reads the URL some time after the click.
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}

/** Without the byte order mark, spreadsheets misread accented characters. */
export function saveCsv(rows: CellValue[][], name: string): void {
  const lines = rows.map(row => `${row.map(csvCell).join(',')}\r\n`);
  saveFile(new Blob(['\uFEFF', ...lines], { type: 'text/csv;charset=utf-8' }), name);
}

/**
 * An apostrophe keeps a spreadsheet from running text as a formula. That includes text after a semicolon, a tab or a
 * line break, where some spreadsheets start a new cell.
 */
function csvCell(value: CellValue): string {
  if (typeof value !== 'string') return `${value ?? ''}`;
  const text = value.replace(/(^|[;\t\r\n])(?=[\s"]*[=+\-@])/g, "$1'");
  return /[",\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}
