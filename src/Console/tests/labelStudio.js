// A local server that responds as Label Studio did in the recordings. It has the one project 01-stream.
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

export const TOKEN = 'header.personal-access-token.signature';

export function recording(name) {
  return readFileSync(new URL(`../../../tests/Fixtures/label-studio/${name}`, import.meta.url));
}

const exchanges = JSON.parse(recording('api.json'));
const { tasks } = JSON.parse(recording('01-stream/tasks.json'));
const recorded = what => exchanges.find(exchange => exchange.what === what);

/** Set `token` of the result to revoke the one that a connector has. */
export async function startLabelStudio(projectTitle) {
  const server = createServer(async (request, response) => {
    const { status, body } = respond(request, await text(request));
    response.writeHead(status, { 'Content-Type': 'application/json' }).end(JSON.stringify(body));
  });
  await new Promise(resolve => server.listen(0, '127.0.0.1', resolve));
  const tool = { token: TOKEN, url: `http://127.0.0.1:${server.address().port}`, close: () => server.close() };

  function respond({ url, headers }, body) {
    const { pathname, searchParams } = new URL(url, tool.url);
    if (pathname === '/api/version/') return recorded('version; needs no token');
    if (pathname === '/api/token/refresh/')
      return recorded(JSON.parse(body).refresh === tool.token ? 'refresh' : 'refresh with a wrong token');
    if (headers.authorization !== 'Bearer ACCESS_TOKEN') return recorded('no token');
    if (pathname === '/api/current-user/whoami') return recorded('whose token it is');
    if (pathname === '/api/users/') return recorded('users; not paged');
    if (pathname === '/api/tasks/') return listTasks(searchParams);
    if (!pathname.startsWith('/api/projects/')) return { status: 404, body: {} };
    const project = recorded('counts of all projects').body.results.find(({ id }) => id === 1);
    return { status: 200, body: { count: 1, next: null, results: [{ ...project, title: projectTitle }] } };
  }

  return tool;
}

function listTasks(parameters) {
  const { filters, ordering } = JSON.parse(parameters.get('query') ?? '{}');
  const field = name => name.split(':').at(-1);
  const order = field(ordering?.[0] ?? 'id');
  const found = tasks
    .filter(task => (filters?.items ?? []).every(({ filter, value }) => task[field(filter)] > value))
    .sort((a, b) => (a[order] < b[order] ? -1 : 1));
  const size = Number(parameters.get('page_size'));
  const start = (Number(parameters.get('page') ?? 1) - 1) * size;
  if (start > 0 && start >= found.length) return recorded('tasks, past the last page');
  return { status: 200, body: { total: found.length, tasks: found.slice(start, start + size) } };
}
