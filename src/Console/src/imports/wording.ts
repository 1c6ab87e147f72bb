import { apiText } from '../i18n/apiText';
import { ENGLISH, language } from '../i18n/messages';
import { CHOICES, FIELDS, LABELS, OPTIONS } from './settings';

type Rule = [pattern: string, replacement: string | ((...groups: string[]) => string)];

const [FIELD, OPTION, NAME] = [FIELDS, OPTIONS, LABELS].map(names => `(${Object.keys(names).join('|')})\\b`);
// Not translated: only for English.
const ADD = '(?:[Aa]dd|choose it with) (?:the parameter|a parameter such as) ';

const quote = (name: string): string => `“${LABELS[name]}”`;
// Not translated: only for English.
const choose = (name: string): string => `choose ${quote(name)} above its column`;

// Not translated: only for English.
/**
 * Messages contain cells and the names of columns without quotes. So each pattern needs enough of the API's own words
 * to tell them from the user's, and must not take a period in a name for the end of a sentence.
 */
const RULES: Rule[] = [
  [' The columns are: .*?(?= To read another sheet| The \\w+ was recognized| Until then|$)', ''],
  [' \\(set time_zone to change this\\)|(?<=import stopped) after \\d+ events', ''],
  [' Check suggested_mapping, .*?(?= To read another sheet| The \\w+ was recognized|$)', ''],
  ['run pipeline imports earlier, .*? undo-earlier \\S+(?=\\.)', 'open “Earlier imports”'],
  ['(?<=has all their rows): [\\da-f, -]+', ''],
  ['name its encoding with the parameter .*', 'choose its encoding.'],
  ["Set the team's time zone\\.$", "Choose one here, or set the team's under “Calendar”."],
  ['Replace those as well: .*', 'Undo those first.'],
  ['Events that are(?= already imported)', 'Work that is'],
  ['send the same request again', 'try again'],
  ['^The request body is empty.*', 'The file is empty.'],
  [' To import it as such, use sources.*', ''],
  ['through sources/\\S+ or', 'through an export or'],
  ['^submit and mark_(in)?valid$', not => (not ? 'returned' : 'accepted')],
  ["default_project_id(?= to the project's number)", '“Project number”'],
  [`[Rr]emove the parameter ${OPTION}`, name => `reset ${quote(name)}`],
  ['day_cells to hours, minutes or count', quote('day_cells')],
  ['(?<=column with )task_columns(?=\\.$)', quote('task_columns')],
  [`Choose one by name or number, for example with the parameter ${FIELD}=\\d+`, choose],
  [`(?:${ADD}|add )${FIELD}=COLUMN(?: to choose (?:one|another column))?`, choose],
  [`(?:${ADD})?${FIELD}= \\(with no value\\)`, name => `change the column for ${quote(name)} to “Not used”`],
  [`(?<=${ADD}(?:.*(?:,| or) )?)${FIELD}=`, name => `${quote(name)} above `],
  [`${ADD}(?=“)`, 'choose '],
  [`${ADD}time_zone with`, `set ${quote('time_zone')} to`],
  [`(?:${ADD}|(?<=[,;] )add )${OPTION}=(\\S*?)( .*?)??(?=[.:] |\\.?$)`, setOption],
  [`(?<=\\b[Ss]et )${OPTION}(?= to (?:change|the)|\\.$)`, quote],
  [
    `(?<=o column was recognized as |was chosen as |one column could be |date or time for |It is required with )${FIELD}`,
    quote,
  ],
  [`(?:the parameter )?\\b${NAME}(?= refers to\\.|, but none of its values| to change it\\.$)`, quote],
  // Label Studio's and CVAT's own fields start messages too, as in "id must be a whole number, but it is 1.5".
  [`(?<=^|^Sheet .*: )${NAME}(?= is empty\\.| is the error | must (?!be a whole number,))`, quote],
];

/** Rewords a message of the API, so that it names the dialog's controls instead of query parameters. */
export function reword(message: string): string {
  // Translations name the controls themselves.
  if (language !== ENGLISH) return apiText(message);
  return RULES.reduce(
    (text, [pattern, replacement]) =>
      text.replace(new RegExp(pattern, 'g'), (match, ...groups) => {
        const words = typeof replacement === 'string' ? replacement : replacement(...groups);
        return /^[A-Z]/.test(match) ? words.replace(/./, first => first.toUpperCase()) : words;
      }),
    message,
  );
}

/** The cause of a question. Its buttons take the place of the sentences about parameters. */
export function rewordQuestion(detail: string): string {
  if (language !== ENGLISH) return apiText(detail);
  const [cause = '', ...rest] = detail.split(/(?<=\.) (?=[A-Z])/);
  const advice = rest
    .map(sentence => sentence.replace(/, or (add|send) .*=.*/, '.'))
    .filter(sentence => !/\bparameter\b| [a-z_]+=/.test(sentence));
  return reword([cause, ...advice].join(' '));
}

// Not translated: only for English.
/** @param rest What follows the value in its sentence, such as ` if each row is one annotation`. */
function setOption(name: string, value: string, rest = ''): string {
  const isOneValue = value !== 'NAME' && /^$|^ (if|\()[^=]*$/.test(rest);
  return `set ${quote(name)}${isOneValue ? ` to “${CHOICES[name]?.[value] ?? value}”${value && rest}` : ''}`;
}
