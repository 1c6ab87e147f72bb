import { adminKey, expect, open, test } from './support.js';

const metadata = { users: ['a', 'b', 'c', 'd'], values: [1, null, 3, 9] };

/** Each case is a result of a user's own algorithm, followed by its tables. */
async function expectTables(page, cases) {
  const job = { algorithm: 'own', status: 'completed', finished_at: '2026-03-02T00:00:00Z', metadata };
  const describe = tables =>
    tables.map(table => [...table.rows].map(row => [...row.cells].map(cell => cell.textContent.trim())).join(' | '));
  for (const [i, [result, ...expected]] of cases.entries()) {
    await page.route(`**/api/v1/task/own-${i}`, route => route.fulfill({ json: { ...job, result } }));
    await open(page, adminKey, `analyses?job=own-${i}`);
    await expect.poll(() => page.getByRole('table').evaluateAll(describe), JSON.stringify(result)).toEqual(expected);
  }
}

test("any algorithm's anomalies or indexes point to rows of the input", ({ page }) =>
  expectTables(page, [
    [{ anomalies: 1, indexes: [3], values: [8], scores: [5] }, 'Person,Value,Score | d,8,5'],
    [{ indexes: [3], scores: [0, null, 1, 5] }, 'Person,Value | d,9', 'Person,Score | a,0 | c,1 | d,5'],
    [{ anomalies: [3], indexes: [0], values: [8] }, 'Person,Value | d,9', 'Row,Indexes,Value | 1,0,8'],
    [{ indexes: [4] }, 'Row,Indexes | 1,4'],
  ]));

test("a result's fields decide what the rows of its tables are", ({ page }) =>
  expectTables(page, [
    [
      { counts: [2, 1], edges: [1, 5, 9], q: [50], values: [3] },
      'Range,Count | 1 – 5,2 | 5 – 9,1',
      'Percentile,Value | 50,3',
    ],
    [
      { forecast: [5], low: [4], components: [[7]], singular_values: [6], values: [0.5], lags: 1 },
      'Steps ahead,Forecast,Lower limit | 1,5,4',
      'Component,Components 1,Singular values | 1,7,6',
      'Lag,Value | 1,0.5',
    ],
    [{ values: [2, 6], window: 2, n: 3 }, 'Person,Value | c,2 | d,6'],
    [{ values: [1, 1, 2, 6], window: 2 }, 'Person,Value | a,1 | b,1 | c,2 | d,6'],
    // Version 1.0 of rolling and autocorrelation.
    [{ values: [2, 6], n: 3 }, 'Row,Value | 1,2 | 2,6'],
  ]));
