import { discardDeadLetters, event, expectOpenDeadLetters, produce } from './records.js';
import {
  adminKey,
  api,
  createKey,
  createTenant,
  downloadedText,
  expect,
  expectAccessible,
  MARKUP,
  number,
  open,
  readTable,
  test,
} from './support.js';

const button = (page, name) => page.getByRole('button', { name, exact: true });
const outcomes = page => page.getByRole('dialog').locator('.banner');
const title = page => page.locator('.banner-title');

test.afterEach(discardDeadLetters);

test('an operator fixes a group that needs several requests, and no other tenant is touched @journey', async ({
  page,
}) => {
  const [own, other] = [await createTenant(), await createTenant()];
  const broken = () => event({ project_id: undefined, projectId: MARKUP });
  await produce(own.tenant, 'ada', Array.from({ length: 520 }, broken));
  await produce(other.tenant, 'ada', [broken()]);
  await expectOpenDeadLetters(own.key, 520);
  await expectOpenDeadLetters(other.key, 1);

  await open(page, adminKey, 'dead-letters');
  const { total } = await api(adminKey, 'GET', 'ops/dead-letters/groups');
  await expect(title(page)).toHaveText(`${number(total)} open dead letters`);
  expect((await readTable(page, 'Causes')).find(row => row.Tenant === own.tenant)).toMatchObject({
    Cause: 'Missing field: project_id',
    Records: '520',
  });
  await expectAccessible(page);

  await page.getByRole('row', { name: own.tenant }).getByRole('link').click();
  await expect(title(page)).toHaveText('520 open dead letters');
  const csv = await downloadedText(page, button(page, 'Download Records as CSV'));
  expect(csv.trim().split('\r\n')).toHaveLength(521);
  await expectAccessible(page);

  await button(page, 'Fix and redrive…').click();
  await button(page, 'Dry run').click();
  await expect(outcomes(page)).toContainText('520 records would fail again');
  await page.getByLabel('Type of project_id').selectOption('Copy of field');
  await page.getByLabel('Value of project_id').fill('projectId');
  await expect(outcomes(page)).toHaveCount(0);
  await button(page, 'Dry run').click();
  await expect(outcomes(page)).toContainText('520 records would be stored');
  await expectAccessible(page);
  await expectOpenDeadLetters(own.key, 520);

  await button(page, 'Redrive 520 records').click();
  await expect(outcomes(page)).toContainText('520 records sent again');
  await button(page, 'Done').click();
  await expect(title(page)).toHaveText('No open dead letters with this cause are left');
  const { entries } = await api(own.key, 'GET', 'ops/trail?user_id=ada');
  expect(new Set(entries.filter(e => e.count).map(e => `${e.state} ${e.project_id}`))).toEqual(
    new Set([`stored ${MARKUP}`]),
  );
  expect((await api(other.key, 'GET', 'ops/dead-letters')).dead_letters).toMatchObject([{ attempts: 1 }]);
});

test('a patch changes only the edited values, also in an envelope', async ({ page }) => {
  const { tenant, key } = await createTenant();
  const numbers = '"big":12345678901234567891,"a/b~c":[9007199254740993,1.10]';
  const [different, first, second] = ['noon', 'never', 'never'].map(timestamp => event({ timestamp }));
  const text = record => `${JSON.stringify(record).slice(0, -1)},${numbers}}`;
  await produce(tenant, 'ada', [text(different), text(first), `{"schema":null,"payload":${text(second)}}`]);
  await expectOpenDeadLetters(key, 3);

  await open(page, await createKey('operator', { tenant }), 'dead-letters');
  await page.getByRole('link', { name: 'Invalid timestamp' }).click();
  await button(page, 'Fix and redrive…').click();
  await expect(page.getByLabel('Value of big')).toHaveValue('12345678901234567891');
  const timestamp = new Date().toISOString();
  await page.getByLabel('Value of timestamp').fill(timestamp);
  await page.getByLabel('Value of a/b~c').fill('[9007199254740993,');
  await button(page, 'Dry run').click();
  await expect(page.getByRole('alert')).toContainText('a/b~c');
  await page.getByLabel('Value of a/b~c').fill('[9007199254740995]');
  await button(page, 'Redrive 3 records').click();
  await expect(outcomes(page)).toContainText('2 records sent again');
  await expect(outcomes(page)).toContainText('1 record skipped');
  await expectOpenDeadLetters(key, 1);

  // A record with the id of a stored event is a duplicate if its content is equal, and a dead letter otherwise.
  const expected = record => text({ ...record, timestamp }).replace('9007199254740993,1.10', '9007199254740995');
  const rounded = expected(first).replace('12345678901234567891', '12345678901234567000');
  await produce(tenant, 'ada', [expected(first), expected(second), rounded]);
  await expect
    .poll(async () => (await api(key, 'GET', 'ops/dead-letters')).dead_letters.map(d => d.value_text))
    .toEqual([rounded, text(different)]);
});

test('a binary record is shown, and a discard covers only the records that were shown', async ({ page }) => {
  const { tenant, key } = await createTenant();
  await open(page, key, 'dead-letters');
  await expect(title(page)).toHaveText('No open dead letters');

  const binary = Buffer.concat([Buffer.from([0xc3, 0x01, 0xff]), Buffer.from(MARKUP)]);
  await produce(tenant, MARKUP, [binary, binary, binary]);
  await expectOpenDeadLetters(key, 3);
  await page.reload();
  await page.getByRole('link', { name: 'Unsupported format: binary' }).click();
  await page.getByRole('table').getByRole('link').first().click();
  await expect(page.locator('pre').first()).toHaveText(`\\xc3\\x01\\xff${MARKUP}`);
  expect(await downloadedText(page, button(page, 'Original bytes'))).toBe(binary.toString());
  await expectAccessible(page);
  await button(page, 'Discard…').click();
  await expectAccessible(page);
  await button(page, 'Discard 1 record').click();
  await button(page, 'Done').click();
  await expect(title(page)).toContainText('Discarded on');
  await expectOpenDeadLetters(key, 2);

  await page.goBack();
  await expect(title(page)).toHaveText('2 open dead letters');
  await button(page, 'Discard…').click();
  await produce(tenant, MARKUP, [binary]);
  await expectOpenDeadLetters(key, 3);
  await button(page, 'Discard 2 records').click();
  await expect(outcomes(page)).toHaveText('2 records discarded');
  await expectOpenDeadLetters(key, 1);

  await open(page, key, 'dead-letters');
  await button(page, 'Closed').click();
  await expect(title(page)).toHaveText('3 closed dead letters');
});

test('a record with two faults shows the second one and keeps the first fix', async ({ page }) => {
  const { tenant, key } = await createTenant();
  await produce(tenant, 'ada', [event({ project_id: undefined, timestamp: 'never' })]);
  await expectOpenDeadLetters(key, 1);
  await open(page, key, 'dead-letters');
  for (const table of ['Causes', 'Records']) await page.getByRole('table', { name: table }).getByRole('link').click();

  await button(page, 'Fix and redrive…').click();
  await page.getByLabel('Value of project_id').fill('streets');
  const edges = await page
    .getByLabel(/^Value of/)
    .evaluateAll(boxes => boxes.map(box => box.getBoundingClientRect().x));
  expect(new Set(edges).size).toBe(1);
  await button(page, 'Redrive 1 record').click();
  await expect(outcomes(page)).toContainText(/Nothing was changed.*would fail again.*timestamp/);

  await button(page, 'Redrive anyway').click();
  await button(page, 'Done').click();
  await expect(title(page)).toHaveText('Failed again');
  await expect(page.getByText('Last attempt:')).toContainText('timestamp');
  await button(page, 'Fix and redrive…').click();
  await expect(page.getByLabel('Value of project_id')).toHaveValue('streets');
  await page.getByLabel('Value of timestamp').fill(new Date().toISOString());
  await button(page, 'Redrive 1 record').click();
  await button(page, 'Done').click();
  await expect(title(page)).toContainText('Stored on');
});

test('a closed group offers a redrive only of its discarded records, and Search says how each ended', async ({
  page,
}) => {
  const { tenant, key } = await createTenant();
  await produce(tenant, 'ada', [event({ project_id: undefined }), event({ project_id: undefined })]);
  await expectOpenDeadLetters(key, 2);
  const patch = [{ op: 'add', path: '/project_id', value: 'streets' }];
  const [repaired] = (await api(key, 'POST', 'ops/dead-letters/redrive?limit=1', { patch })).outcomes;
  await expectOpenDeadLetters(key, 1);
  await open(page, key, 'dead-letters?state=closed');
  await page.getByRole('link', { name: 'Missing field' }).click();
  await expect(title(page)).toHaveText('1 closed dead letter');
  await expect(page.getByRole('button', { name: /redrive/i })).toHaveCount(0);

  const [discarded] = (await api(key, 'POST', 'ops/dead-letters/discard', {})).outcomes;
  await page.reload();
  await expect(title(page)).toHaveText('2 closed dead letters');
  await button(page, 'Redrive discarded…').click();
  await expect(button(page, 'Redrive 1 record')).toBeVisible();

  for (const [{ topic, partition, offset }, ending] of [
    [repaired, 'stored after a redrive'],
    [discarded, 'discarded'],
  ]) {
    await open(page, adminKey, `search?q=${topic}/${partition}/${offset}`);
    await expect(title(page)).toContainText(ending);
    await expect(page.getByRole('row', { name: 'Written to Kafka' })).toContainText(`${topic}/${partition}/${offset}`);
  }
});

test("a selected tenant is named, and Status leads to every tenant's dead letters", async ({ page }) => {
  const [own, other] = [await createTenant(), await createTenant()];
  await produce(other.tenant, 'ada', ['junk']);
  await expectOpenDeadLetters(other.key, 1);
  const row = page.getByRole('row', { name: other.tenant });

  await open(page, adminKey, `dead-letters?tenant=${own.tenant}`);
  await expect(page.getByText(`This page shows only tenant ${own.tenant}.`)).toBeVisible();
  await expectAccessible(page);
  await page.getByRole('link', { name: 'Show all tenants' }).click();
  await expect(row).toBeVisible();

  for (const name of ['Open dead letters', /^\d+ dead letters?$/]) {
    await open(page, adminKey, `status?tenant=${own.tenant}`);
    await page.getByRole('link', { name }).first().click();
    await expect(row).toBeVisible();
  }
});
