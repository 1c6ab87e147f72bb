// Turns edits of an event's fields into a JSON Patch. The patch names only the edited fields, so the rest of each
// event never passes through JavaScript.

/** TypeScript doesn't declare the access to JSON source text yet. */
const json = JSON as JSON & { rawJSON: (text: string) => unknown; isRawJSON: (value: unknown) => boolean };

export type Mode = 'text' | 'json' | 'copy' | 'remove';

export interface EventField {
  /** Such as data.duration. */
  name: string;
  mode: Mode;
  /** The value, or the name of the field to copy. */
  text: string;
  /** Missing if the user added the field. */
  original?: { path: string; value: unknown; mode: Mode; text: string };
}

export interface PatchOperation {
  op: 'test' | 'copy' | 'add' | 'remove';
  path: string;
  from?: string;
  value?: unknown;
}

/** Null if the text isn't a JSON object. A list or an empty object is one field. */
export function readFields(text: string): EventField[] | null {
  try {
    const event = parse(text);
    return isObject(event) ? fieldsOf(event, []) : null;
  } catch {
    return null;
  }
}

export function isEdited({ name, mode, text, original }: EventField): boolean {
  return original
    ? mode !== original.mode || text !== original.text
    : name !== '' && (text !== '' || mode === 'remove');
}

/** @param onlySameValues Makes the API skip records in which an edited field has another value than in this one. */
export function buildPatch(fields: EventField[], onlySameValues: boolean): PatchOperation[] | undefined {
  const pathOf = (name: string): string =>
    fields.find(field => field.original && field.name === name)?.original?.path ?? pointer(name.split('.'));

  const patch = fields.filter(isEdited).flatMap(({ name, mode, text, original }): PatchOperation[] => {
    const path = original?.path ?? pathOf(name.trim());
    if (mode === 'remove') return [{ op: 'remove', path }];
    if (mode === 'copy') return [{ op: 'copy', path, from: pathOf(text.trim()) }];
    const set = { op: 'add', path, value: mode === 'text' ? text : parseValue(name, text) } as const;
    return original && onlySameValues ? [{ op: 'test', path, value: original.value }, set] : [set];
  });
  // Tests and copies must see the original values.
  const order = ['test', 'copy', 'add', 'remove'];
  return patch.length ? patch.sort((a, b) => order.indexOf(a.op) - order.indexOf(b.op)) : undefined;
}

function fieldsOf(object: object, parents: string[]): EventField[] {
  return Object.entries(object).flatMap(([key, value]) => {
    const keys = [...parents, key];
    if (isObject(value) && Object.keys(value).length) return fieldsOf(value, keys);
    const [mode, text]: [Mode, string] = typeof value === 'string' ? ['text', value] : ['json', JSON.stringify(value)];
    return { name: keys.join('.'), mode, text, original: { path: pointer(keys), value, mode, text } };
  });
}

/** Numbers keep every digit. */
function parse(text: string): unknown {
  return JSON.parse(text, (_key, value, context?: { source: string }) =>
    typeof value === 'number' ? json.rawJSON(context?.source ?? '') : value,
  );
}

function parseValue(name: string, text: string): unknown {
  try {
    return parse(text);
  } catch {
    throw new Error(`The value of ${name} isn't a number, true, false or other JSON. Correct it, or choose Text.`);
  }
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !json.isRawJSON(value);
}

function pointer(keys: string[]): string {
  return keys.map(key => `/${key.replaceAll('~', '~0').replaceAll('/', '~1')}`).join('');
}
