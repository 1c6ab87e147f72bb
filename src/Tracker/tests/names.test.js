import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { translate as fieldsOf, meaningOf, NAMES } from '#src/names.js';
import { warnings } from './browser.js';

const translate = (name, given) => [meaningOf(name)[0], fieldsOf(meaningOf(name), given)];

const PUBLISHED = [
  ['annotation_started', 'annotation', { type: 'start' }],
  ['annotation_created', 'annotation', { type: 'create' }],
  ['annotation_updated', 'annotation', { type: 'update' }],
  ['annotation_modified', 'annotation', { type: 'modify' }],
  ['annotation_completed', 'annotation', { type: 'complete' }],
  ['annotation_deleted', 'annotation', { type: 'delete' }],
  ['annotation_saved', 'annotation', { type: 'save' }],
  ['task_created', 'task_status', { type: 'create' }],
  ['task_assigned', 'task_status', { type: 'assign' }],
  ['task_started', 'task_status', { type: 'start' }],
  ['task_paused', 'task_status', { type: 'pause' }],
  ['task_resumed', 'task_status', { type: 'resume' }],
  ['task_completed', 'task_status', { type: 'complete' }],
  ['task_submitted', 'task_status', { type: 'submit' }],
  ['task_modified', 'task_status', { type: 'modify' }],
  ['task_skipped', 'task_status', { type: 'skip' }],
  ['task_accepted', 'task_status', { type: 'mark_valid' }],
  ['task_returned', 'task_status', { type: 'mark_invalid' }],
  ['loaded', 'tool_efficiency', { action: 'load' }],
  ['frame_switched', 'tool_efficiency', { action: 'frame_switch' }],
  ['saved', 'tool_efficiency', { action: 'save' }],
  ['undone', 'tool_efficiency', { action: 'undo' }],
];

for (const [name, type, fields] of PUBLISHED)
  test(`${name} becomes ${type} ${Object.values(fields)}`, () => {
    const [translated, data] = translate(name, { note: 'kept' });
    assert.equal(translated, type);
    assert.deepEqual({ ...data, ...fields }, data);
    assert.equal(data.note, 'kept');
  });

test('The table has no other name', () =>
  assert.deepEqual(
    Object.keys(NAMES),
    PUBLISHED.map(([name]) => name),
  ));

test('The type that is given with an annotation is the kind of object', () => {
  const [, data] = translate('annotation_created', { type: 'cuboid', duration: 5000 });
  assert.deepEqual(data, { type: 'create', annotationType: 'cuboid', duration: 5000 });
});

test('A kind that the contract names so stays', () => {
  const [, data] = translate('annotation_created', { annotationType: 'mask' });
  assert.equal(data.annotationType, 'mask');
});

test('A type of event takes the fields of the contract as they are', () =>
  assert.deepEqual(translate('annotation', { type: 'create', annotationType: 'box' }), [
    'annotation',
    { type: 'create', annotationType: 'box' },
  ]));

test('Any other word is what the user did', () => {
  assert.deepEqual(translate('zoomed', { count: 2 }), ['user_interaction', { action: 'zoomed', count: 2 }]);
  assert.deepEqual(translate('constructor', {}), ['user_interaction', { action: 'constructor' }]);
});

for (const [name, field, kept, others] of [
  ['lidar_export', 'action', 'lidar_export'],
  ['saved', 'action', 'save'],
  ['task_started', 'type', 'start'],
  ['annotation_created', 'type', 'create', { annotationType: 'mask' }],
])
  test(`${name} warns once that it overwrites ${field}`, () => {
    warnings.length = 0;
    for (const given of ['ply', 'pcd']) assert.equal(translate(name, { ...others, [field]: given })[1][field], kept);
    assert.equal(warnings.length, 1);
    assert.match(warnings[0], new RegExp(`${field}.*${kept}`));
  });

test('There is no warning if no value is lost', () => {
  warnings.length = 0;
  translate('loaded', { action: 'load' });
  translate('zoomed', { action: null, type: 'wheel' });
  translate('annotation_deleted', { type: 'cuboid' });
  assert.deepEqual(warnings, []);
});

test('The page of the tracker publishes the same table', () => {
  const page = readFileSync(new URL('../../../docs/send/tracker.md', import.meta.url), 'utf8');
  const rows = PUBLISHED.map(([name, type, fields]) => {
    const [[field, value]] = Object.entries(fields);
    return `| \`${name}\` | \`${type}\` | \`${field}: ${value}\` |`;
  });
  assert.ok(page.includes(rows.join('\n')));
});
