// Translates finished English text by matching it against templates such as "{0} is empty." See src/Console/README.md#translate-the-console.

/** The text in each placeholder, and a function for each tag that a translation can use. */
export type Values = Record<string, string | ((content: unknown) => string)>;

export interface Translations {
  templates: string[];
  format: (template: string, values: Values) => string;
  /** The label of the control for a parameter such as `encoding`, or of a choice such as `encoding=big5`. */
  label: (parameter: string) => string;
  list: (items: string[]) => string;
}

interface Template {
  english: string;
  /** The text around the placeholders. */
  parts: string[];
}

interface Reading {
  text: string;
  /** How many English characters the templates account for. The reading with the most wins. */
  score: number;
}

/** Text that is longer, or takes more steps, stays English. */
const [LENGTH_MAX, STEPS_MAX] = [4000, 5000];

/** Cells and names contain periods too, so this isn't always the end of a sentence. */
const SENTENCE_END = /(?<=[.?…]) /g;

/** Numbers and names without spaces, or a list of them. */
const CODE = /^(?:, |\S)*(?<![., ])$/;
const PARAMETER = /^[a-z_]+(=[\w,-]*)?$/;

export function createTranslator(translations: Translations): (text: string) => string {
  const templates = translations.templates.map(english => ({ english, parts: english.split(/\{\d+\}/) }));
  // In a tie the first template wins, and one that starts with its own words is the safer choice.
  templates.sort((a, b) => Number(!a.parts[0]) - Number(!b.parts[0]));
  return text => {
    if (text.length > LENGTH_MAX) return text;
    const candidates = templates.filter(({ parts }) => parts.every(part => text.includes(part)));
    return translate(text, candidates, translations);
  };
}

function translate(message: string, templates: Template[], { format, label, list }: Translations): string {
  let steps = 0;

  /** One template for the whole text. */
  const readOne = remembered(text => best(templates.map(template => readAs(template, text))));

  /** Any number of templates and unknown sentences. */
  const readAll = remembered((text): Reading => {
    const readings = [readOne(text)];
    // In a tie, the longer first sentence wins, so that a cell such as "No. 1" stays in one piece.
    for (const { index } of [...text.matchAll(SENTENCE_END)].reverse()) {
      if (++steps > STEPS_MAX) break;
      const [start, rest] = [text.slice(0, index), readAll(text.slice(index + 1))];
      const first = readOne(start) ?? { text: start, score: 0 };
      const space = first.text && rest.text && !(first.score && /[。！？]$/.test(first.text)) ? ' ' : '';
      readings.push({ text: first.text + space + rest.text, score: first.score + rest.score });
    }
    return best(readings) ?? { text, score: 0 };
  });

  function readList(text: string): Reading | undefined {
    const items = text.split(', ').map(readOne);
    if (!items.every(item => item !== undefined)) return undefined;
    return { text: list(items.map(item => item.text)), score: items.reduce((sum, item) => sum + item.score, 0) };
  }

  function readAs(template: Template, text: string): Reading | undefined {
    const [first = '', ...others] = template.parts;
    if (!text.startsWith(first) || !text.endsWith(others.at(-1) ?? '')) return undefined;
    const readings = split(text.slice(first.length), others).map(values => fill(template, values));
    const winner = best(readings);
    // If a name contains the template's own words, a guess could translate a part of the name.
    return readings.some(other => other?.score === winner?.score && other?.text !== winner?.text) ? undefined : winner;
  }

  /** Every way to read the text as values that are each followed by one of the parts. */
  function split(text: string, [part, ...others]: string[]): string[][] {
    if (part === undefined) return text ? [] : [[]];
    if (others.length === 0) return text.endsWith(part) ? [[text.slice(0, text.length - part.length)]] : [];
    const ways: string[][] = [];
    for (
      let at = text.indexOf(part);
      at >= 0 && at < text.length && ++steps <= STEPS_MAX;
      at = text.indexOf(part, at + 1)
    )
      for (const rest of split(text.slice(at + part.length), others)) ways.push([text.slice(0, at), ...rest]);
    return ways;
  }

  /** Returns nothing if a value isn't what the tag around it expects. */
  function fill({ english, parts }: Template, values: string[]): Reading | undefined {
    // Periods don't score, or it would pay to end a sentence inside a name.
    let score = parts.join('').replaceAll('.', '').length;
    let fits = ++steps <= STEPS_MAX;
    let tagged = '';
    const tag = (read: (value: string) => Reading | false | undefined) => (content: unknown) => {
      const reading = fits && read(String(content));
      fits = !!reading;
      if (!reading) return '';
      score += reading.score;
      tagged += content;
      return reading.text;
    };
    const text = format(english, {
      ...Object.fromEntries(values.entries()),
      text: tag(readAll),
      phrase: tag(value => readOne(value) ?? readList(value)),
      code: tag(value => CODE.test(value) && { text: value, score: 0 }),
      control: tag(value => PARAMETER.test(value) && { text: label(value), score: 0 }),
    });
    // A translation may leave out a value, but not one that could hold an unknown sentence.
    const losesSentence = values.some(value => value.match(SENTENCE_END) && !(text + tagged).includes(value));
    return fits && !losesSentence ? { text: text.trim(), score } : undefined;
  }

  const { text } = readAll(message);
  return steps > STEPS_MAX ? message : text;
}

function best(readings: (Reading | undefined)[]): Reading | undefined {
  return readings.reduce((winner, next) => (next && next.score > (winner?.score ?? 0) ? next : winner), undefined);
}

function remembered<Result>(compute: (text: string) => Result): (text: string) => Result {
  const results = new Map<string, Result>();
  return text => {
    if (!results.has(text)) results.set(text, compute(text));
    return results.get(text) as Result;
  };
}
