import type { VNode } from 'preact';
import { formatCount, formatNumber, formatPercent, NONE, personName } from '../ui/format';
import { Banner, type Tone } from '../ui/Messages';
import { Stat, Stats } from '../ui/Stat';
import { MEANINGS, type Question, scoreRange, VERDICTS } from './results';

const NAMES_MAX = 3;

const NO_VERDICT: Record<string, { tone: Tone; sentence: string }> = {
  no_overlap: { tone: 'neutral', sentence: 'No task has answers from two people yet' },
  one_class: { tone: 'neutral', sentence: 'People agree, but they used only one class' },
};

const SCORES = [
  ['consensus_accuracy', 'Consensus on gold', 'How well the consensus matches gold. For choices, it is the majority.'],
  [
    'dawid_skene_accuracy',
    'Weighted on gold',
    'How often the consensus matches gold if reliable people count more (Dawid-Skene). The download has both kinds.',
  ],
  ['model_accuracy', 'Model on gold', "How well the model's latest prediction matches gold."],
  ['model_agreement', 'Model with people', "How well the model's latest prediction matches people's answers."],
] as const;

/** Whether the labels can be trusted: one sentence, and the numbers behind it. */
export function Trust({ question }: { question: Question }): VNode {
  const { agreement, alpha, alpha_low, alpha_high, tasks_compared } = question;
  const verdict =
    NO_VERDICT[tasks_compared === 0 ? 'no_overlap' : (question.alpha_reason ?? '')] ?? VERDICTS[question.verdict];
  const names = question.people.filter(person => person.needs_help).map(personName);
  const who = names.length > NAMES_MAX ? `${names.length} people` : new Intl.ListFormat('en').format(names);
  return (
    <>
      <Banner tone={verdict?.tone ?? 'neutral'} title={verdict?.sentence}>
        {explain(question)} {who && <strong>{who} may need help.</strong>}
      </Banner>
      <Stats>
        {tasks_compared > 0 && (
          <Stat
            label="Agreement"
            definition={MEANINGS.agreement}
            value={formatPercent(agreement)}
            note={question.kind === 'choices' && `Answers differ on ${formatCount(question.tasks_disputed, 'task')}`}
          />
        )}
        {alpha !== null && (
          <Stat
            label="Alpha"
            definition={`${MEANINGS.alpha} The range is its 95% interval.`}
            value={formatNumber(alpha, 2)}
            note={alpha_low !== null && `Likely ${formatNumber(alpha_low, 2)} to ${formatNumber(alpha_high, 2)}`}
          />
        )}
        <Stat
          label="Tasks compared"
          definition={MEANINGS.compared}
          value={formatNumber(tasks_compared)}
          note={`Of ${formatNumber(question.tasks_labeled)} labeled`}
        />
        {SCORES.map(([field, label, definition]) => {
          const score = question[field];
          return (
            score && (
              <Stat
                key={field}
                label={label}
                definition={`${definition} The range is its 95% interval.`}
                value={score.has_enough_data ? formatPercent(score.value) : NONE}
                note={score.has_enough_data ? scoreRange(score) : 'Too little data'}
              />
            )
          );
        })}
      </Stats>
    </>
  );
}

function explain({ question, kind, verdict, agreement, alpha_reason, tasks_compared }: Question): string {
  if (tasks_compared === 0)
    return 'Agreement needs overlap: give at least 20 tasks to two or more people. If each person works in their own copy of this project, a lead can compare the copies with “Link projects”.';
  if (verdict === 'too_little_data' && alpha_reason !== 'one_class')
    return `Only ${formatCount(tasks_compared, 'task has', 'tasks have')} answers from two or more people. A verdict needs 20.`;
  const share = formatPercent(agreement);
  if (kind !== 'choices') return `Two people's ${kind} for “${question}” overlap by ${share} on average.`;
  const match = `Two people give the same answer to “${question}” ${share} of the time`;
  if (alpha_reason === 'one_class') return `${match}, which says little until a second class is used.`;
  return verdict !== 'high' && (agreement ?? 0) >= 0.8 ? `${match}, but chance explains part of that.` : `${match}.`;
}
