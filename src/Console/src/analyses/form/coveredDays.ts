const DAY_MS = 86_400_000;

/** The first and last date that the engine reads for `days`. A series has only whole buckets. */
export function coveredDays(today: string, days: number, bucket?: string): string[] {
  function startOfBucket(time: number): number {
    const date = new Date(time);
    if (bucket === 'week') return time - ((date.getUTCDay() + 6) % 7) * DAY_MS;
    return bucket === 'month' ? date.setUTCDate(1) : time;
  }
  const end = startOfBucket(Date.parse(today));
  const last = bucket && bucket !== 'hour' ? end - DAY_MS : end;
  return [startOfBucket(end - days * DAY_MS), last].map(time => new Date(time).toISOString().slice(0, 10));
}
