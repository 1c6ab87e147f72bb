// Generates src/api/schema.d.ts from Ingest's OpenAPI document, for the routes that the sources name.
// usage: node tools/schema.js [--check] [FILE]. Without a file, it downloads the document from $INGEST_URL.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import openapiTS, { astToString } from 'openapi-typescript';

const TARGET = 'src/api/schema.d.ts';
const HEADER = '// Generated from the OpenAPI document by npm run schema. Do not edit.\n';

const { values, positionals } = parseArgs({ options: { check: { type: 'boolean' } }, allowPositionals: true });
const text = positionals[0]
  ? readFileSync(positionals[0], 'utf8')
  : await (await fetch(`${process.env.INGEST_URL}/openapi/v1.json`)).text();
const document = JSON.parse(text, simplify);
const { schemas } = document.components;

const sources = readdirSync('src', { recursive: true })
  .filter(file => /(?<!\.d)\.tsx?$/.test(file))
  .map(file => readFileSync(`src/${file}`, 'utf8'))
  .join();
const paths = Object.entries(document.paths).filter(([path]) => sources.includes(`'${path}'`));
const operations = paths.flatMap(([, item]) => Object.values(item));
for (const operation of operations)
  for (const status in operation.responses) if (!status.startsWith('2')) delete operation.responses[status];

const requestSchemas = referencedBy(operations.map(operation => operation.requestBody));
const used = [...referencedBy(operations)].sort().map(name => [name, schemas[name]]);
for (const [name, schema] of used) if (!requestSchemas.has(name)) requireNonNullProperties(schema);

const ast = await openapiTS(
  { ...document, paths: Object.fromEntries(paths), components: { schemas: Object.fromEntries(used) } },
  { defaultNonNullable: false },
);
const types = astToString(ast, { formatOptions: { removeComments: true } })
  .replace(/^ *\w+\?: never;\n/gm, '')
  .replace(/^ *headers: \{\s*\[name: string\]: unknown;\s*\};\n/gm, '');

if (!values.check) writeFileSync(TARGET, HEADER + types);
else if (readFileSync(TARGET, 'utf8') !== HEADER + types) {
  console.error(`${TARGET} is out of date. Run PIPELINE_WRITE_PAGES=1 ./dev test Console_types.`);
  process.exitCode = 1;
}

/** ASP.NET describes a number as "number or string", because it would accept both. It only ever writes numbers. */
function simplify(_key, value) {
  if (Array.isArray(value?.type) && value.type.some(type => type === 'integer' || type === 'number'))
    value.type = value.type.filter(type => type !== 'string');
  return value;
}

/** ASP.NET marks only constructor parameters as required, but a response always has its non-null properties. */
function requireNonNullProperties(schema) {
  const isNullable = property => JSON.stringify([property.type, property.oneOf]).includes('"null"');
  const names = Object.keys(schema.properties ?? {});
  schema.required = names.filter(name => schema.required?.includes(name) || !isNullable(schema.properties[name]));
}

function referencedBy(value, found = new Set()) {
  for (const [, name] of JSON.stringify(value).matchAll(/"#\/components\/schemas\/([^"/]+)/g))
    if (!found.has(name)) referencedBy(schemas[name], found.add(name));
  return found;
}
