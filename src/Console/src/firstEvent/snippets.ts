// Complete programs that send one custom event, which counts as nobody's work. They never contain a real key.
import { me } from '../api/identity';
import { shellText } from '../events/requestText';
import { param, rootUrl } from '../shell/location';

export const [EVENT_NAME, KEY, BROKER, TOPIC] = ['first_event', 'YOUR_API_KEY', 'YOUR_BROKER', 'YOUR_TOPIC'];
export const DEFAULT_TOPIC = 'efficiency.events';

const [USER, PROJECT] = ['developer', 'getting-started'];
const ADDRESS = rootUrl.href.replace(/\/$/, '');

// Not translated
const NOW = `"'"$(date -u +%FT%TZ)"'"`;

const lines = (...all: (string | false | undefined)[]): string => all.filter(line => line || line === '').join('\n');

// Not translated
export function browser(): string {
  return lines(
    `<script src="${ADDRESS}/tracker.js"></script>`,
    '<script>',
    '  const tracker = PipelineTracker.EfficiencyTracker.getInstance({',
    `    apiUrl: ${JSON.stringify(ADDRESS)},`,
    me.requires_key && `    apiKey: "${KEY}",`,
    `    userId: "${USER}",`,
    `    projectId: "${PROJECT}",`,
    '  });',
    `  tracker.trackCustom("${EVENT_NAME}", { sender: "browser", ms: 310 });`,
    '  tracker.flush();',
    '</script>',
  );
}

// Not translated
export function curl(): string {
  const tenant = param('tenant');
  return lines(
    `curl ${shellText(`${ADDRESS}/api/v1/events/batch`)} \\`,
    me.requires_key && `  -H 'X-API-Key: ${KEY}' \\`,
    tenant && `  -H ${shellText(`X-Tenant: ${tenant}`)} \\`,
    "  -H 'Content-Type: application/json' \\",
    `  -d '{"events": [{`,
    '    "event_type": "custom",',
    `    "timestamp": ${NOW},`,
    `    "user_id": "${USER}",`,
    `    "project_id": "${PROJECT}",`,
    `    "data": {"name": "${EVENT_NAME}", "sender": "curl", "ms": 120}`,
    "  }]}'",
  );
}

// Not translated. With keys, the topic decides the tenant, so each producer gets its own.
export function kafka(): string {
  return lines(
    `echo '{"event_type": "custom", "timestamp": ${NOW},' \\`,
    `  '"user_id": "${USER}", "project_id": "${PROJECT}",' \\`,
    `  '"data": {"name": "${EVENT_NAME}", "sender": "kafka", "ms": 840}}' |`,
    `  kcat -P -b ${BROKER} -t ${me.requires_key ? TOPIC : DEFAULT_TOPIC} -k ${USER}`,
  );
}

// Not translated. A JSON string is also valid Python.
export function python(): string {
  const tenant = param('tenant');
  const options = [
    JSON.stringify(ADDRESS),
    me.requires_key && `api_key="${KEY}"`,
    tenant && `tenant=${JSON.stringify(tenant)}`,
  ];
  return lines(
    'from pipeline_client import Producer',
    '',
    `with Producer(${options.filter(Boolean).join(', ')}) as producer:`,
    `    data = {"name": "${EVENT_NAME}", "sender": "python", "ms": 450}`,
    `    producer.send("custom", data, user_id="${USER}", project_id="${PROJECT}")`,
    'print(producer.stats())',
  );
}
