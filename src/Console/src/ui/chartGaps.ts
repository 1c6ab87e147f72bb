const DAY_MS = 86_400_000;

/** A weekend with two holidays. */
const DAYS_OFF_MAX = 4;

/**
 * Lets a daily line continue across days off. uPlot breaks a line at null, but skips undefined. Longer gaps stay, and
 * so do those between minutes, hours or weeks.
 */
export function bridgeDaysOff(values: (number | null)[], dates: string[]): (number | null | undefined)[] {
  const bridged: (number | null | undefined)[] = [...values];
  let previous: number | undefined;
  for (const [i, value] of values.entries()) {
    if (value === null) continue;
    if (previous !== undefined && i - previous - 1 <= DAYS_OFF_MAX) {
      // A day can have 23 or 25 hours.
      const days = Math.round((Date.parse(dates[i] ?? '') - Date.parse(dates[previous] ?? '')) / DAY_MS);
      if (days === i - previous) bridged.fill(undefined, previous + 1, i);
    }
    previous = i;
  }
  return bridged;
}
