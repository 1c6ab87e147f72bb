// Reads what people type, or paste from a spreadsheet or a CSV file.
import { t } from '../../i18n/messages';
import type { Numbers } from '../engine';

const MISSING = /^(|-|–|—|#?n\/?a|nan|null|#div\/0!)$/i;
const NUMBER = /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i;
const THOUSANDS = /^[+-]?[1-9]\d{0,2}(,\d{3})+(\.\d+)?$/;
const DECIMAL_COMMA = /^[+-]?(\d+|\d{1,3}(\.\d{3})+),\d+$/;
const THOUSANDS_POINTS = /^[+-]?[1-9]\d{0,2}(\.\d{3})+$/;
const TOTAL = /^((grand |sub)?totals?( hours| time| objects| for .+)?|sum|[合小总共累] ?计|汇总|总和|总工时):?$/i;

/** It can contain line breaks and separators. A quotation mark alone in a cell means “ditto”, and doesn't start one. */
const QUOTED_CELL = /(?<=^|[\t;,])"(?![\r\n\t;,])(?:[^"]|"")*"(?=$|[\t;,])/gm;

/** Covers the same languages as the importer's `TotalLabels`. */
const TOTAL_TRANSLATIONS = [
  '(sub|sous[- ])?(total( général| general| geral)?|totale|totales|totaux|totaal|totalt)',
  '(gesamt|zwischen|tages|wochen|monats)?summe|(ins)?gesamt|gesamtergebnis',
  'razem|celkem|toplam|yhteensä|összesen|jumlah|tổng( cộng)?|(общий )?итого?|всего|всього|разом',
  '[合小總総共累] ?計|[匯彙]總|總和|總工時|합계|소계|총계|المجموع',
];
const TRANSLATED_TOTAL = new RegExp(`^(${TOTAL_TRANSLATIONS.join('|')}) ?:?$`, 'i');

/** These can also be a rating or a task's name, so they mark a total only at the start of a row. */
const SUMMARY = /^(average|summa|somme|сумма|平均值?|.+ total( hours| time| objects)?|.+([合小总累]计|汇总)):?$/i;

/** Columns by name. A header is optional, and columns without numbers, such as dates and names, are left out. */
export function readColumns(text: string): [name: string, values: Numbers][] {
  const cells = splitNumbers(text);
  // A single line is one series.
  const rows = cells.length === 1 ? cells.flat().map(cell => [cell]) : withoutTotals(withoutTitles(cells));
  const width = rows.reduce((widest, row) => Math.max(widest, row.length), 0);
  const columns = Array.from({ length: width }, (_, i) => rows.map(row => row[i] ?? '')).filter(column =>
    column.some(cell => typeof parseNumber(cell) === 'number'),
  );
  if (columns.length === 0) throw new Error(t('No numbers were found. Paste one number per line.'));
  const hasHeader = columns.some(([first = '']) => parseNumber(first) === undefined);
  const hasDecimalComma = usesDecimalComma(columns.flat());
  const names = columns.map(([first], i) => (hasHeader && first) || `c${i + 1}`);
  return columns.map((column, i) => {
    const name = names[i] as string;
    return [
      names.indexOf(name) < i ? `${name} (${i + 1})` : name,
      readNumbers(column.slice(Number(hasHeader)), hasDecimalComma),
    ];
  });
}

export function readList(text: string): Numbers {
  return readNumbers(text.split(/[\s,;，、]+/).filter(Boolean));
}

export function readMatrix(text: string): Numbers[] {
  return lines(text).map(line => (line.includes('\t') ? readNumbers(splitLine(line, '\t')) : readList(line)));
}

/** Rows of a task, a person and a label. */
export function readLabels(text: string): string[][] {
  const separator = ['\t', ',', ';', '，'].find(mark => text.includes(mark)) ?? ' ';
  const rows = lines(text)
    .filter(line => line.trim())
    .map(line => splitLine(line, separator));
  const wrong = rows.find(row => row.length !== 3);
  if (wrong) throw new Error(t('“{text}” must have three cells: task, person and label.', { text: wrong.join(' ') }));
  return /^(task|任务)[ _]?(id)?$/i.test(rows[0]?.[0] ?? '') ? rows.slice(1) : rows;
}

export function readJson(text: string, field: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new Error(t("“{field}” isn't valid JSON. Check its brackets, quotes and commas.", { field }));
  }
}

/** Empty lines between others are kept, because they are the empty cells of a column. */
export function lines(text: string): string[] {
  const all = text.split(/\r\n?|\n/);
  return all.slice(
    all.findIndex(line => line.trim()),
    all.findLastIndex(line => line.trim()) + 1,
  );
}

function splitNumbers(text: string): string[][] {
  // Chinese input methods type full-width digits and punctuation.
  const rows = lines(
    text
      .replace(/(?<=\d)[\u00a0\u202f](?=\d{3})/g, '')
      .normalize('NFKC')
      .replaceAll('、', ';')
      .replace(/^```\w*$/gm, '')
      .replace(QUOTED_CELL, cell => cell.replace(/[\r\n\t;]+/g, ' ')),
  );
  const filled = rows.filter(row => row.trim());
  if (filled.length === 1 && /\d,\d{3}\b/.test(text) && /\d(, |，| +\d)/.test(text) && !/[\t;"]/.test(text))
    throw new Error(t('A comma here could separate numbers or thousands. Paste one number per line.'));
  if (filled.length > 1 && filled.every(row => DECIMAL_COMMA.test(row.trim())) && usesDecimalComma(filled))
    throw new Error(
      t('“{text}” could be one number or two. Add a line with the names of the columns.', { text: filled[0] ?? '' }),
    );
  // In 1,200 or 7,5, the comma is part of the number. A comma between columns is in every line below the titles.
  const firstComma = filled.findIndex(row => row.includes(','));
  const titles = firstComma > 0 && !/\d/.test(filled[firstComma] ?? '') ? firstComma : 0;
  const hasCommas =
    filled.slice(titles).every(row => row.includes(',')) &&
    (filled.length === 1 || !filled.every(row => THOUSANDS.test(row.trim())));
  const hasSpaces = filled.every(row => row.trim().includes(' '));
  // In a few lines of a CSV file, a tab or semicolon is part of a cell.
  const separates = (mark: string): boolean =>
    rows.filter(row => row.includes(mark)).length >= (hasCommas ? filled.length / 2 : 1);
  const separator = ['\t', ';'].find(separates) ?? (hasCommas && ',');
  return rows.map(row => (separator ? splitLine(row, separator) : hasSpaces ? row.trim().split(/ +/) : [row.trim()]));
}

function splitLine(line: string, separator: string): string[] {
  const cell = new RegExp(`(?:"((?:[^"]|"")*)"|([^${separator}]*))${separator}`, 'g');
  return [...(line + separator).matchAll(cell)].map(([, quoted, plain = '']) =>
    (quoted?.replaceAll('""', '"') ?? plain).trim(),
  );
}

/** A title fills only the first cell, and is above a header. */
function withoutTitles(rows: string[][]): string[][] {
  const header = rows.findIndex(row => row.slice(1).some(Boolean));
  const cells = rows.slice(0, header + 1).flat();
  return header > 0 && cells.every(cell => !cell || parseNumber(cell) === undefined) ? rows.slice(header) : rows;
}

/** A table's empty rows are left out too. In a single column, they are missing values. */
function withoutTotals(rows: string[][]): string[][] {
  if (rows.every(row => row.length < 2)) return rows;
  const isTotal = (row: string[]): boolean =>
    row.some(cell => TOTAL.test(cell) || TRANSLATED_TOTAL.test(cell)) || SUMMARY.test(row.find(Boolean) ?? '');
  return rows.filter((row, i) => row.some(Boolean) && (i === 0 || !isTotal(row)));
}

/** Next to 7,5, the cell 1,250 also has a decimal comma, and 1.250 is a whole number. */
function usesDecimalComma(cells: string[]): boolean {
  return cells.map(withoutSymbols).some(cell => DECIMAL_COMMA.test(cell) && !THOUSANDS.test(cell));
}

function readNumbers(cells: string[], hasDecimalComma = usesDecimalComma(cells)): Numbers {
  return cells.map(text => {
    const value = parseNumber(text, hasDecimalComma);
    if (value === undefined) throw new Error(t("“{text}” isn't a number. Correct it or leave it empty.", { text }));
    return value;
  });
}

function withoutSymbols(cell: string): string {
  return cell
    .replace(/\p{Sc}|%$/gu, '')
    .replace('−', '-')
    .trim();
}

/** Null for a missing value, and undefined for text. */
function parseNumber(cell: string, hasDecimalComma = false): number | null | undefined {
  if (MISSING.test(cell)) return null;
  let text = withoutSymbols(cell);
  if (THOUSANDS.test(text) && !hasDecimalComma) text = text.replaceAll(',', '');
  else if (DECIMAL_COMMA.test(text) || (hasDecimalComma && THOUSANDS_POINTS.test(text)))
    text = text.replaceAll('.', '').replace(',', '.');
  const value = Number(text) / (cell.endsWith('%') ? 100 : 1);
  return NUMBER.test(text) && Number.isFinite(value) ? value : undefined;
}
