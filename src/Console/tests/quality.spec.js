import {
  api,
  button,
  createKey,
  createTenant,
  downloadedText,
  expect,
  expectAccessible,
  expectRows,
  MARKUP,
  number,
  open,
  readTable,
  setting,
  sql,
  stat,
  test,
} from './support.js';

const TASKS = [...Array(40).keys()];
const percent = share => `${number(100 * share)}%`;
const event = (user_id, project_id, event_type, data) => ({
  event_type,
  timestamp: new Date(Date.now() - 60_000).toISOString(),
  user_id,
  project_id,
  data,
});

/** Ada always says cat, which is wrong for every second task. */
function label(user, project, task, role) {
  const answers = [
    { question: 'animal', choices: [task % 2 && user !== 'ada' ? MARKUP : 'cat'] },
    { question: MARKUP, boxes: [[0, 0, 10, 10, MARKUP]], notCompared: task === 0 ? 1 : 0 },
  ];
  return event(user, project, 'label', { taskId: `t${task}`, answers, role });
}

test('a lead links copies, confirms gold, and sees what to trust, who needs help and what to review @journey', async ({
  page,
}) => {
  const { tenant, key } = await createTenant();
  const lead = await createKey('lead', { tenant });
  const main = page.getByRole('main');
  await open(page, lead, 'quality');
  await expect(main).toContainText('No labels yet');
  await expect(main.getByRole('link', { name: 'Sources' })).toBeVisible();

  await api(key, 'POST', 'events/batch', {
    events: [
      ...TASKS.flatMap(task => [
        label('ada', 'pets', task),
        label('ben', MARKUP, task),
        label('cy', MARKUP, task),
        label('lead', MARKUP, task, 'imported_gold'),
      ]),
      ...TASKS.slice(0, 9).map(task => label(`guest${task}`, MARKUP, task)),
    ],
  });
  await expect.poll(async () => (await api(key, 'GET', 'stats/agreement')).projects.length).toBe(2);
  await page.reload();
  await expectRows(
    page,
    'Projects with labels',
    ['High agreement', 'High agreement', 'Too little data', 'Too little data'].map(Verdict => ({ Verdict })),
  );
  await expectAccessible(page);
  await page.getByRole('row', { name: 'pets · animal' }).getByRole('link').click();
  await expect(main).toContainText('Agreement needs overlap');
  expect(await readTable(page, 'Who needs help')).toEqual([{ Person: 'ada', Labels: '40' }]);

  await button(page, 'Link projects').click();
  await page.getByRole('checkbox', { name: MARKUP }).check();
  await button(page, 'Save').click();
  await expect(main).toContainText('40 imported labels are marked as gold');
  await button(page, 'Confirm as gold').click();
  await expect(stat(page, 'Consensus on gold')).toHaveText('100%');

  const { questions } = await api(key, 'GET', 'stats/projects/pets/agreement');
  const animal = questions.find(q => q.question === 'animal');
  const { low, high } = animal.people[0].accuracy;
  await expect(page.getByRole('alert')).toContainText('ada may need help');
  await expect(stat(page, 'Agreement')).toHaveText(percent(animal.agreement));
  await expect(stat(page, 'Alpha')).toHaveText(number(animal.alpha, 2));
  await expect(main).toContainText(`Likely ${number(animal.alpha_low, 2)} to ${number(animal.alpha_high, 2)}`);
  await expect(main).toContainText(` in “${MARKUP}”.`);
  await expectRows(
    page,
    'Class usage',
    animal.classes.map(c => ({ Class: c.class, Uses: number(c.count) })),
  );
  await expectRows(page, 'Confused classes', [{ Class: MARKUP, 'Confused with': 'cat', Tasks: '20' }]);
  const [ada] = await readTable(page, 'Who needs help');
  expect(ada['Accuracy on gold']).toBe(`50%\n${percent(low)} to ${percent(high)} on 40 tasks`);
  expect((await readTable(page, 'Review first'))[0]).toEqual({
    Task: `${animal.review[0].task_id} in ${MARKUP}`,
    Answers: `2 × ${MARKUP}, 1 × cat`,
    Certainty: percent(animal.review[0].certainty),
  });
  await expect(page.getByRole('table').getByRole('link')).toHaveCount(0);
  await expectAccessible(page);
  await page.getByLabel('Find a person').fill('guest8');
  await expectRows(page, 'Who needs help', [{ Person: 'guest8', Agreement: 'Too little data' }]);
  const consensus = await downloadedText(page, button(page, 'Consensus CSV'));
  expect(consensus.trim().split('\n')).toHaveLength(81);
  expect(consensus).toMatch(/^\uFEFF/);
  expect(consensus).toContain(`"'=<img`);
  expect(consensus).not.toMatch(/(^|,)"?=/m);
  expect(await downloadedText(page, button(page, 'Consensus XLSX'))).toMatch(/^PK/);
  await page.getByLabel('Question').selectOption({ label: `${MARKUP} (boxes): High agreement` });
  await expect(stat(page, 'Agreement')).toHaveText('100%');

  await open(page, lead, 'analyses?project=pets');
  await setting(page, 'Algorithm').selectOption('krippendorff_alpha');
  await expect(setting(page, 'Project')).toHaveValue('pets');
  await setting(page, 'Question').fill('animal');
  await button(page, 'Run analysis').click();
  await expect(page.getByRole('region', { name: 'Result', exact: true })).toContainText(
    `${Number(animal.alpha.toPrecision(4))}`,
  );

  await open(page, await createKey('reader', { tenant }), 'projects?project=pets');
  await expect(page.getByRole('link', { name: 'Label quality' })).toBeVisible();
  await page.getByRole('link', { name: 'See scores' }).click();
  await expect(stat(page, 'Alpha')).toBeVisible();
  await expect(page.getByRole('button', { name: /as gold|links/ })).toHaveCount(0);

  sql(`UPDATE control.label_results SET result = '{"error": "Split the project."}' WHERE tenant = :'tenant'`, {
    tenant,
  });
  await open(page, lead, 'quality');
  await expect(page.getByRole('alert')).toContainText('Split the project.');
  await button(page, 'Stop using as gold').click();
  await expect(button(page, 'Stop using as gold')).toHaveCount(0);
  await button(page, 'Change links').click();
  await page.getByRole('checkbox', { name: 'pets' }).uncheck();
  await button(page, 'Save').click();
  await expect(button(page, 'Link projects')).toBeVisible();
});

test('a lead changes the scale of numbers, and sees the agreement without empty tasks', async ({ page }) => {
  const { key } = await createTenant();
  const main = page.getByRole('main');
  const labelOf = (user, task, stars, x) =>
    event(user, 'reviews', 'label', {
      taskId: `t${task}`,
      answers: [
        { question: 'tone', choices: [stars[task % 5]] },
        { question: 'logo', boxes: task < 4 ? [[x, x, 10, 10]] : [] },
      ],
    });
  await api(key, 'POST', 'events/batch', {
    events: TASKS.flatMap(task => [labelOf('ada', task, '12345', 0), labelOf('ben', task, '22454', 50)]),
  });
  await open(page, key, 'quality?project=reviews&question=tone');
  await expect(main).toContainText('These numbers are compared as classes');

  await button(page, 'Change scale').click();
  await page.getByRole('dialog').getByRole('combobox').selectOption('ordinal');
  await expectAccessible(page);
  await button(page, 'Save').click();
  await expect(main).toContainText('(ordinal scale). A lead chose this scale.');
  await expect(stat(page, 'Alpha')).toHaveText('0.74');

  await page.getByLabel('Question').selectOption({ label: 'logo (boxes): Low agreement' });
  await expect(stat(page, 'Agreement')).toHaveText('90%');
  await expect(stat(page, 'Without empty tasks')).toHaveText('0%');
  await expect(button(page, 'Change scale')).toHaveCount(0);
});
