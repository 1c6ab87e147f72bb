// Every translated page, as each role sees it in Chinese on a phone. The specs of the pages cover English.
import { api, createKey, expect, expectAccessibleNow, open, test } from './support.js';

const [PROJECT, USER] = ['sim-street-pilot-001', 'sim-user-0001'];
const BYTES_MAX = 120_000;

/** Names are in Latin letters too, so this looks for words that only sentences and labels have. */
const ENGLISH = /(?<![\w-])(the|of|is|are|and|to|for|in|no|ago|(task|hour|day|object|project)s?)(?![\w-])|[{}]/i;

async function clientKey() {
  const lead = await createKey('lead');
  const { secret } = await api(lead, 'POST', 'access/clients', { name: 'Visitor', project_ids: [PROJECT] });
  return (await api(lead, 'POST', 'access/redemption', { secret })).key;
}

const ROLES = {
  lead: [
    () => createKey('lead'),
    `projects projects?project=${PROJECT} people person?user=${USER} task?in=${PROJECT}&task=sim-task-1-13 manage-people quality timesheet pay rates sources tools events calendar access`,
  ],
  operator: [
    () => createKey('operator', { tenant: '*' }),
    'status status?part=kafka status?part=analysis tail tools?errors=list',
  ],
  analyst: [() => createKey('analyst'), 'analyses'],
  annotator: [() => createKey('reader', { user_id: USER }), 'my-work timesheet invitation#secret'],
  client: [clientKey, 'progress'],
};

/** What is shown or read aloud, without the users' text, code, and text that is marked as English. */
function readTexts(page) {
  return page
    .locator('body *:not(noscript, bdi, code, pre, code *, [lang=en], [lang=en] *)')
    .evaluateAll(elements =>
      elements.flatMap(element => [
        ...[...element.childNodes].filter(node => node.nodeType === Node.TEXT_NODE).map(node => node.data),
        ...['aria-label', 'title', 'placeholder'].map(name => element.getAttribute(name) ?? ''),
      ]),
    );
}

for (const [role, [signIn, paths]] of Object.entries(ROLES))
  test.describe(role, () => {
    test.use({ locale: 'zh-CN', viewport: { width: 375, height: 812 } });

    test('sees accessible Chinese pages that fit a phone', async ({ page }) => {
      const key = await signIn();
      for (const path of paths.split(' ')) {
        await open(page, key, path);
        // The names of time zones, such as Europe/Isle of Man, aren't translated.
        const english = async () => (await readTexts(page)).filter(text => ENGLISH.test(text) && !/^\w+\//.test(text));
        await expect.poll(english, { message: path }).toEqual([]);
        await expectAccessibleNow(page);
      }
    });
  });

for (const locale of ['en', 'zh-CN'])
  test.describe(locale, () => {
    test.use({ locale });

    for (const role of ['lead', 'annotator', 'client'])
      test(`the first page of the role ${role} loads at most 120 KB`, async ({ page }) => {
        const sizes = new Map();
        page.on('response', response => {
          if (response.url().includes('/console/') && response.ok())
            sizes.set(response.url(), Number(response.headers()['content-length']));
        });
        await open(page, await ROLES[role][0](), '');
        await page.waitForLoadState('networkidle');
        const bytes = [...sizes.values()].reduce((sum, size) => sum + size);
        console.log(`${role}, ${locale}: ${bytes} bytes in ${sizes.size} files`);
        expect(bytes).toBeLessThanOrEqual(BYTES_MAX);
      });
  });
