import { readFileSync } from 'node:fs';
import { formatMessage } from '../src/i18n/messages.ts';
import { createTranslator } from '../src/i18n/templates.ts';
import { CHOICES, LABELS } from '../src/imports/settings.ts';
import { compileMessage, languages, readCatalog } from '../tools/i18n/catalogs.js';
import { scan } from '../tools/i18n/sources.js';
import { adminKey, api, createTenant, dryRun, expect, MARKUP, open, QUOTED, test } from './support.js';

const { api: templates, codes, pages } = readCatalog('zh-CN');

function isControl(parameter) {
  const [name, choice] = parameter.split('=');
  return choice === undefined ? name in LABELS : choice in CHOICES[name];
}

const translate = createTranslator({
  templates: Object.keys(templates),
  format: (template, values) => formatMessage(compileMessage(templates[template]), values),
  label: parameter => (isControl(parameter) ? '控件' : `unknown control ${parameter}`),
  list: items => items.join('、'),
});

/** Two words, a place in a file, or a query parameter. */
const ENGLISH = /[a-z]{2},? [a-z]{2}|(row|line|item)s? \d|\w=/;

const table = rest => `姓名,项目,${rest}\n`.replaceAll('@', '张伟,街景,2024-03-04');
const workbook = name => readFileSync(`../../tests/Fixtures/workbooks/${name}.xlsx`);

/** Each is a file and its settings. */
const FAULTY_FILES = [
  [''],
  ['甲,乙\n1,2\n'],
  [table('日期,工时')],
  [table('某天,另一天,工时\n@,2024-03-05,2')],
  [table('日期,工时\n张伟,街景,03/04/2024,2')],
  [table('日期,工时\n张伟,街景,13/04/2024,2\n张伟,街景,04/13/2024,2')],
  [table('日期,工时\n张伟,街景,3月4日,2')],
  [table('日期,工时\n张伟,街景,2024-03-04 09:00 CST,2')],
  [table('日期,Duration\n@,2')],
  [table('日期,工时\n@,"1,500"')],
  [table('日期,工时,工时\n@,2,3')],
  [table('日期,工时,标注数量\n@,2,很多')],
  [table('日期,工时,标注数量\n@,2,1\n@,很久,1\n@,1,-1\n@,,5\n@,30,1\n@,23,1\n#REF!,街景,2024-03-04,1,1')],
  [table('日期,工时\n@,2\n李娜,街景,,3\n王芳,街景,2999-03-04,1\n王芳,街景,昨天,1\n合计,,,6')],
  [table('日期,工时\n@,2\n李娜,街景,1999-03-04,3\n,街景,2024-03-05,1\n,,,7')],
  [table('日期,工时\nAda,街景,2024-03-04,2\nada,街景,2024-03-05,2')],
  [table('日期,工时,任务,状态\n@,2,甲,approved\n@,2,乙,rejected')],
  [table('日期,工时,状态,其他,Lunch\n@,2,approved,17,30\n@,3,rejected,25,45')],
  [table('日期,开始时间,结束时间,Break\n@,9:00,5:00,0:30\n@,9:00,10:00,2:00\n@,9:30,11:00,\n@,9:00,,')],
  [table('日期,工时,加班工时\n@,8,2')],
  [table('日期,工时,休息\n@,8,30')],
  [table('日期,开始时间,结束时间,工时\n@,9:00,10:30,15')],
  [table('日期,工时,id\n@,2,甲\n@,3,甲'), { id: 'id' }],
  [table('日期,工时\n@,"2\n@,3')],
  [table('1,2,3,4,5,6,7\n张伟,街景,8,8,8,8,8,8,8')],
  [table('1,2,3,4,5,6,7\n张伟,街景,8,8,8,8,8,8,8'), { month: '2024-03', day_cells: 'minutes' }],
  ...['month', 'time_zone', 'encoding', 'default_count', 'duration_unit', 'source', 'start'].map(name => [
    table('日期,工时\n@,2'),
    { [name]: '错' },
  ]),
  ['worker,task,label\n张伟,1,猫\n'],
  ['张伟,2024-03-04,90\n张伟,2024-03-05,120\n'],
  ['日期,甲,乙\n2024-03-04,2,3\n2024-03-05,4,1\n'],
  ['甲,乙\n猫,猫\n狗,NA\n猫#狗,狗\n'],
  [workbook('week'), { sheet: '错' }],
  [workbook('week').subarray(0, 500)],
  ['[{"id":1,"data":{},"annotations":[{"id":1.5,"result":[]}]}]'],
  ['[{"id":1,"project":1,"data":{},"annotations":[{"id":1,"created_at":"昨天","result":[]}]},{"id"'],
  ['id,annotation_id,annotator,created_at,updated_at,lead_time\n1,1,1,2024-03-04T09:00:00Z,,5\n'],
  ['scope,timestamp,obj_name,obj_id,user_id,project_id,job_id,payload\ndraw:object,昨天,,,1,1,1,\n'],
];

function textsOf(report) {
  const parts = [
    report,
    report.question,
    (report.question ?? report).choices,
    report.warnings,
    report.doubts,
    report.refusals,
    report.columns,
    report.reconciliation?.left_out,
  ].flat();
  return parts.flatMap(part => [part?.detail, part?.where, part?.how, part?.format, part?.label]).filter(Boolean);
}

test('messages about faulty files have no English left in Chinese', async () => {
  const { key } = await createTenant();
  for (const [file, settings] of FAULTY_FILES) {
    const texts = textsOf(await dryRun(key, file, settings));
    expect(texts).not.toEqual([]);
    for (const text of texts) expect.soft(translate(text), text).not.toMatch(ENGLISH);
  }
});

test('every metric has a Chinese definition with no English left', async () => {
  const { metrics, quality } = await api(adminKey, 'GET', 'metrics/definitions');
  expect(metrics).not.toEqual([]);
  const translated = Object.keys(codes).filter(key => key.startsWith('metric:'));
  expect(new Set(translated)).toEqual(new Set([...metrics, ...quality].map(({ name }) => `metric:${name}`)));
  for (const key of translated) expect.soft(codes[key]).not.toMatch(ENGLISH);
});

test("users' text and unknown sentences stay as they are", () => {
  const messages = [
    cell => `Sheet May: ${cell} is not a valid date or time for timestamp. Write it like 2026-12-01 14:05.`,
    cell => `Fill in the cell. The column ${cell} has no clear date. This applies to row 2, row 5 and 3 more.`,
    cell => `In the column ${cell}, A and a look alike but are counted separately.`,
  ];
  for (const cell of ['No. 1', 'a. b. c.', '{0} $& {', MARKUP, 'row 3', 'Table', '甲。 乙', 'a\nb'])
    for (const message of messages)
      expect(translate(message(cell))).toBe(translate(message('§')).split('§').join(cell));
  expect(translate('R and D and r and d look alike but are counted separately')).toContain('R and D and r and d');
  expect(translate('In the column N, A and a, B and b look alike but are counted separately.')).not.toContain('and');

  for (const text of ['', 'It is blue.', 'See the manual.', 'Tea and milk', 'The lid must be shut.', 'constructor'])
    expect(translate(text)).toBe(text);
  expect(translate('It is new. Save or export it again. So is this.')).toBe(
    `It is new. ${templates['Save or export it again.']}So is this.`,
  );
  expect(translate('It is new. date must not be in the future.')).toMatch(/^It is new\. [^a-z]+$/);
});

test('long and repetitive text stays English', () => {
  for (const piece of ['. ', 'a and ', 'Sheet a: ', 'row 1 (a, b) is ', '.'])
    for (const text of [200, 100_000].map(count => piece.repeat(count))) expect(translate(text)).toBe(text);
});

test('translations use only known tags and controls', () => {
  const all = languages()
    .flatMap(tag => Object.values(readCatalog(tag).api))
    .join('\n');
  expect(all.match(/<(?!(text|phrase|code|control)>)\w+>/g)).toBeNull();
  expect(all.match(/(?<=<control>)[^{<]+(?=<)/g).filter(parameter => !isControl(parameter))).toEqual([]);
});

test.describe('in a Chinese browser', () => {
  test.use({ locale: 'zh-CN' });

  test("an import message names the dialog's control and keeps the cell", async ({ page }) => {
    await open(page, (await createTenant()).key, 'sources');
    const buffer = Buffer.from(table(`日期,工时\n@,2\n李娜,街景,${QUOTED},3`));
    await page.getByLabel(pages['Choose a file']).setInputFiles({ name: 'hours.csv', mimeType: 'text/csv', buffer });
    await expect(page.getByText(`“${pages.Date}”的值“${MARKUP}”`).first()).toBeVisible();
  });
});

test("the console's copy of the reasons for incomplete data has the API's text", () => {
  const path = 'src/shell/incompleteReasons.ts';
  const texts = scan(path, readFileSync(path, 'utf8')).messages.map(({ text }) => text);
  const source = readFileSync('../Features/Statistics/Completeness/IncompleteReason.cs', 'utf8');
  expect(texts).not.toEqual([]);
  expect(texts.filter(text => !source.includes(`"${text}"`))).toEqual([]);
});
