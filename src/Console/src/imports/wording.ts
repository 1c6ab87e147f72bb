import type { Schema } from '../api/client';
import { formatCount, formatHourCount } from '../ui/format';
import { CHOICES, FIELDS, LABELS } from './settings';

const NAME = `\\b(?:${Object.keys(LABELS).join('|')})\\b`;
const VERB = 'add|choose it with|choose one by name or number, for example with|name it in|send the file again with';

/** From "add the parameter x" or "add x=" to the end of the sentence. */
const ADVICE = new RegExp(
  `\\b(?:${VERB}) (?:(?:the|a) parameter (?:such as )?|(?=\\w+=))(${NAME}.*?)(?=[.:] |\\.?$)`,
  'gi',
);

/** Only where a message means the field, because a column can have the same name. */
const FIELD = new RegExp(
  `(^|(?:recognized as|used as|could be|time for|required with|; set|the parameter) )(${NAME})`,
  'g',
);

/** Rewords a message of the API, so that it names the dialog's controls instead of query parameters. */
export function reword(message: string): string {
  return message
    .replace(/ To replace it, add replace=.*| The columns are: .*| \(set time_zone .*?\)| after \d+ events/g, '')
    .replace(/set day_cells to [^.]*/, `set ${quote('day_cells')}`)
    .replace(/Replace those as well: .*/, 'Undo those first.')
    .replace('Events that are', 'Work that is')
    .replace('send the same request again', 'try again')
    .replace(/([Rr])emove the parameter (\w+)/, (_, r, name) => `${r}eset ${quote(name)}`)
    .replace(ADVICE, (all, text) => advise(text).replace(/^./, c => (/^[A-Z]/.test(all) ? c.toUpperCase() : c)))
    .replace(FIELD, (_, before, name) => before.replace('the parameter ', '') + quote(name));
}

/** @param text Such as `default_count=1 if each row is one annotation`. */
function advise(text: string): string {
  const [, name = '', value, rest = ''] = /^(\w+)(?:=(\S*))?(.*)/.exec(text) ?? [];
  if (name in FIELDS) {
    if (value === '') return `change the column for ${quote(name)} to “Not used”`;
    const others = rest.match(new RegExp(`(?<=, | or )${NAME}`, 'g')) ?? [];
    return `choose ${[...new Set([name, ...others])].map(quote).join(' or ')} above its column`;
  }
  const isOneValue = value !== undefined && value !== 'NAME' && /^$|^ (if|\()[^=]*$/.test(rest);
  if (!isOneValue) return `set ${quote(name)}`;
  return `set ${quote(name)} to “${CHOICES[name]?.[value] ?? value}”${value && rest}`;
}

function quote(name: string): string {
  return `“${LABELS[name] ?? name}”`;
}

/** "60 rows, 15 people, 438.7 hours". Work without hours is described by its objects. */
export function describeWork({ rows, people, hours, objects }: Schema<'WorkAmount'> & { people?: number }): string {
  const amount = hours || !objects ? formatHourCount(hours) : formatCount(objects, 'object');
  return [formatCount(rows, 'row'), people && formatCount(people, 'person', 'people'), amount]
    .filter(Boolean)
    .join(', ');
}

export function importName({ file, reason, format }: Schema<'ListedImport'>): string {
  return file ?? (reason ? `Entry: ${reason}` : (format ?? 'Unnamed file'));
}
