let latest = 0;
let counter = 0;
let prefix = '';

/** The first characters of every id that is made in that millisecond: ids sort by their time. */
export const timeOfId = (ms: number): string => {
  const hex = ms.toString(16).padStart(12, '0');
  return `${hex.slice(0, 8)}-${hex.slice(8)}`;
};

/**
 * A UUID of version 7 (RFC 9562): 48 bits of time, a counter, 62 random bits. Each is greater than the one before, also
 * when the clock is set back. `crypto.randomUUID` makes version 4, and is missing on plain http.
 */
export function newId(): string {
  const now = Date.now();
  if (now > latest || counter === 0xfff) {
    latest = Math.max(now, latest + 1);
    counter = 0;
    prefix = timeOfId(latest);
  } else counter++;
  const [first, second] = crypto.getRandomValues(new Uint32Array(2)) as unknown as [number, number];
  const high = ((first >>> 2) + 2 ** 31).toString(16);
  const low = (second + 2 ** 32).toString(16).slice(1);
  return `${prefix}-${(0x7000 + counter).toString(16)}-${high.slice(0, 4)}-${high.slice(4)}${low}`;
}

/** FNV-1a, 32 bits: tells errors and keys apart, protects nothing. `crypto.subtle` is missing on plain http. */
export const hash = (text: string): string => {
  let sum = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) sum = Math.imul(sum ^ text.charCodeAt(i), 0x01000193);
  return (sum >>> 0).toString(16).padStart(8, '0');
};
