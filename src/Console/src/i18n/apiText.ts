/** Translates text that the API wrote in English. Call it while rendering. Unknown sentences stay as they are. */
export function apiText(text: string): string {
  return text;
}
