// Finds the messages in the console's source code, and text that should be one.
import ts from 'typescript';

const FUNCTIONS = ['t', 'rich'];

/** A capitalized word, or a word after another word or a value. Ids, routes and units are neither. */
const PROSE = /^[^\w/]*[A-Z][a-z]+(?![\w/-])|(^|[a-z]{2}[,.]?) [a-z]{2}/;

/** These hold code, or names that are the same in every language. */
const CODE = ['class', 'rel', 'accept', 'code', 'key'];
const NAMES = /\b(Pipeline|Label Studio|CVAT|CSV|XLSX|JSON|Excel|Authorization|Bearer)\b/g;

/**
 * @param {string} path
 * @param {string} code
 * @returns {{ messages: { text: string, given?: string[], start: number, end: number }[], plainText: string[] }}
 */
export function scan(path, code) {
  const file = ts.createSourceFile(path, code, ts.ScriptTarget.Latest, true);
  const found = { messages: [], plainText: [] };
  const where = node => `${path}:${file.getLineAndCharacterOfPosition(node.getStart()).line + 1}`;
  if (path.endsWith('i18n/messages.ts')) return found;

  function visit(node, isInCode = false) {
    if (ts.isCallExpression(node) && FUNCTIONS.includes(node.expression.getText())) {
      const [message, values] = node.arguments;
      const text = literalText(message);
      if (text === undefined) throw new Error(`${where(node)}: A message must be a string literal.`);
      const given = values ? propertyNames(values) : [];
      found.messages.push({ text, given, start: message.getStart(), end: message.end });
      if (values) visit(values, isInCode);
    } else if (isProse(node) && !isInCode && !isCode(node))
      found.plainText.push(`${where(node)}: ${node.text.trim().replace(/\s+/g, ' ')}`);
    else {
      const hasCode = isInCode || isCode(node);
      ts.forEachChild(node, child => visit(child, hasCode));
    }
  }
  ts.forEachChild(file, node => visit(node));
  return found;
}

/**
 * A long message may be several literals that are joined with +.
 * @param {ts.Node} node
 * @returns {string | undefined}
 */
function literalText(node) {
  if (ts.isStringLiteralLike(node)) return node.text;
  const parts = ts.isBinaryExpression(node) ? [node.left, node.right].map(literalText) : [undefined];
  return parts.includes(undefined) ? undefined : parts.join('');
}

/**
 * @param {ts.Node} node
 * @returns {string[] | undefined} Undefined if the names are known only at run time.
 */
function propertyNames(node) {
  const names = ts.isObjectLiteralExpression(node) ? node.properties.map(({ name }) => name?.getText()) : [undefined];
  return names.includes(undefined) ? undefined : names;
}

/**
 * @param {ts.Node} node
 * @returns {boolean}
 */
function isCode(node) {
  const comments = node.getFullText().slice(0, node.getLeadingTriviaWidth());
  const name = ts.isJsxAttribute(node) ? node.name : ts.isJsxElement(node) ? node.openingElement.tagName : undefined;
  return (
    ts.isTypeNode(node) ||
    ts.isImportDeclaration(node) ||
    CODE.includes(name?.getText()) ||
    comments.includes('Not translated')
  );
}

/**
 * @param {ts.Node} node
 * @returns {boolean}
 */
function isProse(node) {
  if (ts.isJsxText(node)) return /[a-z]{2}/.test(node.text.replace(NAMES, ''));
  return (ts.isStringLiteral(node) || ts.isTemplateLiteralToken(node)) && PROSE.test(node.text.replace(NAMES, ''));
}
