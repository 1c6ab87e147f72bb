import { me } from '../api/identity';
import { param, rootUrl } from '../shell/location';

type Query = Record<string, unknown>;

export const shellText = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;

/** Leaves out the parameters without a value. */
function given(query: Query): [string, unknown][] {
  return Object.entries(query).filter(([, value]) => [value ?? []].flat().length > 0);
}

function pairs(query: Query): string[][] {
  return given(query).flatMap(([name, value]) => [value].flat().map(item => [name, `${item}`]));
}

/** The key itself is never copied. */
export function asCurl(route: string, query: Query): string {
  const tenant = param('tenant');
  return [
    `curl -sG ${shellText(new URL(route.slice(1), rootUrl).href)}`,
    ...(me.requires_key ? ['-H "X-API-Key: $PIPELINE_API_KEY"'] : []),
    ...(tenant ? [`-H ${shellText(`X-Tenant: ${tenant}`)}`] : []),
    ...pairs(query).map(([name, value]) => `--data-urlencode ${shellText(`${name}=${value}`)}`),
  ].join(' \\\n  ');
}

/** A JSON string or list of strings is also valid Python. */
export function asPython(route: string, query: Query): string {
  const tenant = param('tenant');
  const client = [JSON.stringify(rootUrl.href), ...(tenant ? [`tenant=${JSON.stringify(tenant)}`] : [])];
  // Not translated
  return [
    'from pipeline_client import Client\n',
    `rows = Client(${client.join(', ')}).${route.split('/').at(-1)}(`,
    ...given(query).map(([name, value]) => `    ${name === 'from' ? 'from_' : name}=${JSON.stringify(value)},`),
    ')',
  ].join('\n');
}

export function asUrl(route: string, query: Query): string {
  return `${new URL(route.slice(1), rootUrl)}?${new URLSearchParams(pairs(query))}`;
}
