import type { VNode } from 'preact';
import { t } from '../i18n/messages';
import { formatDateTime, sentences } from '../ui/format';
import { Banner, type Tone } from '../ui/Messages';
import { consumerOf, type Overview } from './names';
import { FixLink } from './Problems';
import { describeProblem, type Wording, waitingEvents } from './wording';

/** A running consumer always has some lag, so a backlog has at least this many records and seconds of work. */
const [BACKLOG_MIN, BACKLOG_MIN_S] = [100, 10];

/** The page's answer: the worst cause and its effect. */
export function Headline({ overview }: { overview: Overview }): VNode {
  const [worst] = overview.problems;
  const backlog = worst?.is_critical ? undefined : describeBacklog(overview);
  const problem = backlog ? undefined : worst;
  const { cause, effect, explanation } = backlog ?? (problem ? describeProblem(problem, overview) : allClear(overview));
  const tone: Tone = problem?.is_critical ? 'bad' : problem || backlog || !overview.are_all_checked ? 'warn' : 'good';
  const stillStored =
    problem?.cause === 'dead_letters' ? t('All other events are stored.') : t('Events are being stored.');
  const others = overview.problems.length - (problem ? 1 : 0);
  const since = overview.state !== 'storing' && !!overview.events_waiting && overview.waiting_since;
  return (
    <Banner
      tone={tone}
      title={sentences(cause, effect ?? (problem && stillStored))}
      action={problem && <FixLink problem={problem} />}
    >
      {sentences(explanation, since && t('The oldest arrived at {time}.', { time: formatDateTime(since) }))}{' '}
      {others > 0 && (
        <a href="#findings">{t('{n, plural, one {# more finding} other {# more findings}}', { n: others })}</a>
      )}
    </Banner>
  );
}

/** A backlog that no finding explains. */
function describeBacklog(overview: Overview): Wording | undefined {
  if (overview.state === 'unknown')
    return {
      cause: t('It is unknown whether everything is stored.'),
      explanation: t("Kafka or PostgreSQL is slow to respond, or the processors haven't reported every topic yet."),
    };
  if (overview.state === 'behind')
    return {
      cause:
        overview.consumers[0]?.state === 'acquiring'
          ? t('The processors are starting.')
          : t('The processors are behind.'),
      effect: waitingEvents(overview.events_waiting),
    };
  const influx = consumerOf(overview, 'events-influx');
  return influx?.lag && influx.lag >= Math.max(BACKLOG_MIN, BACKLOG_MIN_S * (influx.rate_per_s ?? 0))
    ? { cause: t('InfluxDB is behind.'), effect: waitingEvents(influx.lag) }
    : undefined;
}

function allClear({ state, topics, are_all_checked }: Overview): Wording {
  return {
    cause:
      state === 'storing' || topics[0]?.rate_per_s
        ? t('Events are stored as they arrive.')
        : t('Everything is stored.'),
    explanation: are_all_checked
      ? t('The checks of pipeline doctor found no problems.')
      : t("Some checks couldn't run. Run pipeline doctor to check the processors directly."),
  };
}
