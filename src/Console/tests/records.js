// Writes records straight to the topic, which is how most dead letters come about. DEVTOOL is the path of its assembly.
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { adminKey, api, expect, test } from './support.js';

const tenants = new Set();

/** A valid event, unless `changes` break it. */
export function event(changes = {}) {
  return {
    event_id: randomUUID(),
    event_type: 'annotation',
    timestamp: new Date().toISOString(),
    user_id: 'ada',
    project_id: 'streets',
    data: { type: 'create', annotationType: 'box', duration: 1000, success: true },
    ...changes,
  };
}

/** @param records Buffers and strings are sent as they are, and objects as JSON. */
export async function produce(tenant, key, records) {
  const { DEVTOOL = '../../tools/DevTool/bin/Release/net11.0/Pipeline.DevTool.dll', KAFKA, TOPIC } = process.env;
  tenants.add(tenant);
  const file = test.info().outputPath('records.base64');
  const bytes = records.map(record => Buffer.from(record.length === undefined ? JSON.stringify(record) : record));
  await writeFile(file, bytes.map(record => record.toString('base64')).join('\n'));
  const options = { kafka: KAFKA, topic: TOPIC, file, tenant, 'raw-key': key };
  const flags = Object.entries(options).map(([name, value]) => `--${name}=${value}`);
  await promisify(execFile)('dotnet', [DEVTOOL, 'send-topic', ...flags]);
}

/** Open dead letters would show up in the findings that other specs check. */
export async function discardDeadLetters() {
  for (const tenant of tenants) await api(adminKey, 'POST', `ops/dead-letters/discard?tenant=${tenant}&limit=500`, {});
  tenants.clear();
}

export async function expectOpenDeadLetters(key, count) {
  await expect.poll(async () => (await api(key, 'GET', 'ops/dead-letters/groups')).total).toBe(count);
}
