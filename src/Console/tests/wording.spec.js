import { reword, rewordQuestion } from '../src/imports/wording.ts';
import { createTenant, dryRun, expect, test } from './support.js';

/** Messages of src/Features/Imports. The console shows [this → as that]. */
const MESSAGES = `
No column was recognized as [user_id → “Person”]. [Add the parameter user_id=COLUMN to choose one → Choose “Person” above its column].
To use one value for all rows, [add default_user_id=NAME instead → set “Person for all rows”].
It is required with [break_start → “Break start”].[ The columns are: No. 1, b. → ] To read another sheet, [add sheet=NAME → set “Sheet”]: May.
More than one column could be [count → “Objects”]: count (1) and count (2).
[Choose one by name or number, for example with the parameter count=1 → Choose “Objects” above its column].
The table has no column start, which [the parameter start → “Start time”] refers to.
The column count was used as [count → “Objects”], but none of its values fit, such as used as break (row 2).
[Add the parameter id=COLUMN to choose another column → Choose “Row id” above its column], or [id= (with no value) → change the column for “Row id” to “Not used”] to import without row ids.
To use one, [add a parameter such as count= → choose “Objects” above ]No. of boxes or [duration= → “Time worked” above ]No. of boxes.
To deduct it, [add the parameter break= → choose “Break” above ]Lunch, status. This applies to row 2.
To count them, [add the parameter status= (with no value) → change the column for “Status” to “Not used”].
To turn this off, [add the parameter fill_down= (with no value) → set “Fill empty cells from above” to “Never”]. This applies to row 3.
To use the date above it, [add the parameter fill_down=start_date → set “Fill empty cells from above” to “Start date”].
fill in the cells or [add the parameter fill_down=user_id,start_date → set “Fill empty cells from above” to “Person and start date”].
[Add the parameter duration_unit=h, min, s or ms → Set “Unit of time worked”]. If the column holds the time of day, [add time_of_day=COLUMN → choose “End time” above its column] instead.
[Add the parameter decimal_sign=point if you write one and a half as 1.5, or decimal_sign=comma if you write it as 1,5 → Set “Decimal sign”].
[Add a parameter such as month=2026-11 with its year and month → Set “Month”].
[Add the parameter time_zone with → Set “Time zone” to] a zone that uses this name, such as America/Chicago.
0 in each row; [add default_count=1 → set “Objects in each row” to “1”] if each row is one annotation
To change this, set [day_cells to hours, minutes or count → “Day columns hold”]. The first day is 2024-03-01; set [month → “Month”] to change it.
If it is text, save it as UTF-8, or [name its encoding with the parameter encoding, such as windows-1252 or gb18030 → choose its encoding].
[Remove the parameter day_cells → Reset “Day columns hold”].
Sheet May: [month → “Month”] must be a year and a month, such as 2026-11.
The date is ambiguous.[ Check suggested_mapping, which has date_order=dmy, user_id=No. 1. → ] To read another sheet, [add sheet=NAME → set “Sheet”]: May.
The column 2 was chosen as [start → “Start time”] by its values alone.
Rows without a project go to No project. Set [default_project_id → “Project for all rows”] to the right project.
[user_id → “Person”] is empty. Fill in the cell.
time for break is not a valid date or time for [start_date → “Start date”].
status unknown is not a valid date or time for [timestamp → “Date”].
project is missing. Set [default_project_id → “Project number”] to the project's number in Label Studio.
The import stopped[ after 12 events → ]. [Events that are → Work that is] already imported won't be counted twice.
[The request body is empty. Send the file as the body → The file is empty].
[submit and mark_invalid → returned]
month-end, in all rows
start in each row
id must be a whole number, but it is 1.5.
timestamp is soon. Expected Unix seconds or a UTC time.
The duration could be skipped after 3 events can't be read.
In the column Project, Events that are late and events that are late look alike but are counted separately.
`;

test("messages name the dialog's controls, and keep the user's own text", () => {
  const version = part => MESSAGES.replace(/\[(.*?) → (.*?)\]/g, part).split('\n');
  expect(version('$1').map(reword)).toEqual(version('$2'));
});

test('a question keeps its cause and its advice, without the sentences about parameters', () => {
  const cause = 'In row 2, the column a=b has 15 hours, but the times give 1.5.';
  const advice = 'Fix the row, or add the parameter duration=a=b. To leave it out, add duration= (with no value).';
  expect(rewordQuestion(`${cause} ${advice}`)).toBe(`${cause} Fix the row.`);
});

test("the API's current messages name no parameter after rewording", async () => {
  const { key } = await createTenant();
  for (const table of [
    'Kto\nada,p,x',
    'Date,Hours\nada,p,03/04/2024,2',
    'Date,Duration\nada,p,2024-03-04,2',
    'Date,Hours,Objects\nada,p,2024-03-04,2,many',
    'Date,Hours,Hours\nada,p,2024-03-04,2,3',
    'Date,Hours\nada,p,2024-03-04,2\nbo,p,,3\ncy,p,2999-03-04,1\nTotal,,,6',
    'Date,Hours,Task,Status\nada,p,2024-03-04,2,t,approved',
    '1,2,3,4,5,6,7\nada,p,8,8,8,8,8,8,8',
  ]) {
    const report = await dryRun(key, `Person,Project,${table}\n`);
    const parts = [report, report.warnings, report.doubts, report.refusals, report.columns].flat();
    const messages = parts.map(part => part?.detail ?? part?.how ?? '');
    expect(messages.join(), table).toMatch(/parameter|[=_]/);
    expect(messages.map(reword).join(), table).not.toMatch(/parameter|[=_]/);
  }
});
