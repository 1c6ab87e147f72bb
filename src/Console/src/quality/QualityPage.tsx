import type { VNode } from 'preact';
import { canManage, me } from '../api/identity';
import { english } from '../i18n/english';
import { rich, t } from '../i18n/messages';
import { pageUrl, param, setParams } from '../shell/location';
import { Page } from '../shell/Page';
import { selectedProject } from '../shell/selection';
import { formatAgo } from '../ui/format';
import { Banner, Empty, Load } from '../ui/Messages';
import { Classes } from './Classes';
import { ImportedGold, LinkProjects, Scale } from './LabelSettings';
import { NotCompared, SAME_USER } from './NotCompared';
import { Overview } from './Overview';
import { PeopleScores } from './PeopleScores';
import { ReviewList } from './ReviewList';
import { type Group, groupId, groupName, type Question, urgency, useResults, VERDICTS } from './results';
import { Trust } from './Trust';
import './quality.css';

export function QualityPage(): VNode {
  const query = { project_id: me.project_id ?? undefined };
  const overview = useResults('/api/v1/stats/agreement', { query }, data => data.projects.every(g => g.is_current));
  const groups = overview.data?.projects ?? [];
  const id = selectedProject() ?? (groups.length === 1 ? groups.map(groupId)[0] : undefined);
  if (id) return <ProjectQuality key={id} id={id} groups={groups} onChange={overview.reload} />;
  return (
    <Page title={t('Quality')}>
      <Load query={overview}>
        {() => (groups.length > 0 ? <Overview groups={groups} /> : <NoLabels title={t('No labels yet')} />)}
      </Load>
    </Page>
  );
}

function ProjectQuality({ id, groups, onChange }: { id: string; groups: Group[]; onChange: () => void }): VNode {
  const path = { project_id: id };
  const result = useResults('/api/v1/stats/projects/{project_id}/agreement', { path }, data => data.is_current);
  const group = result.data;
  const others = groups.filter(other => !other.projects.some(project => project.project_id === id));
  const questions = group?.questions ?? [];
  const question = selectedQuestion(questions);
  const state = group?.is_current ? t('Analyzed {ago}', { ago: formatAgo(group.computed_at) }) : t('Updating…');
  const reload = (): void => {
    result.reload();
    onChange();
  };
  return (
    <Page
      title={t('Quality')}
      subtitle={
        group && (
          <>
            <bdi>{groupName(group)}</bdi>
            {group.computed_at && ` · ${state}`}
          </>
        )
      }
      parent={others.length > 0 ? { label: t('All projects'), href: pageUrl('quality', { project: null }) } : undefined}
      controls={
        <>
          {question && questions.length > 1 && <QuestionPicker questions={questions} selected={question} />}
          {group && canManage('team') && <LinkProjects id={id} group={group} others={others} onChange={reload} />}
        </>
      }
    >
      <Load query={result}>
        {data => (
          <>
            {question ? (
              <>
                <Trust
                  question={question}
                  hasSameUser={data.not_compared.some(c => c.reason === SAME_USER && c.question === question.question)}
                />
                <Scale group={data} question={question} onChange={reload} />
              </>
            ) : (
              <NoResult {...data} />
            )}
            <NotCompared counts={data.not_compared} />
            <ImportedGold group={data} onChange={reload} />
            {question && (
              <>
                <Classes question={question} />
                <PeopleScores group={data} question={question} />
                <ReviewList group={data} question={question} />
              </>
            )}
          </>
        )}
      </Load>
    </Page>
  );
}

/** The question in the URL, or else the most urgent one. */
function selectedQuestion(questions: Question[]): Question | undefined {
  const sorted = questions.toSorted((a, b) => urgency(a) - urgency(b));
  return sorted.find(q => q.question === param('question')) ?? sorted[0];
}

function QuestionPicker({ questions, selected }: { questions: Question[]; selected: Question }): VNode {
  const select = (q?: Question): void => setParams({ question: q?.question });
  return (
    <select
      class="quality-question"
      aria-label={t('Question')}
      value={questions.indexOf(selected)}
      onChange={e => select(questions[e.currentTarget.selectedIndex])}
    >
      {questions.map((q, index) => (
        <option key={index} value={index}>
          {t('{question} ({kind, select, spans {spans} boxes {boxes} other {choices}}): {verdict}', {
            question: q.question,
            kind: q.kind,
            verdict: VERDICTS[q.verdict]?.label ?? q.verdict,
          })}
        </option>
      ))}
    </select>
  );
}

function NoResult({ has_labels, computed_at, error }: Group): VNode {
  if (!has_labels) return <NoLabels title={t('This project has no labels yet')} />;
  if (error)
    return (
      <Banner tone="bad" title={t("The labels couldn't be analyzed")}>
        {english(error)}
      </Banner>
    );
  return computed_at ? (
    <Empty title={t('Nothing to compare yet')}>
      {t("Pipeline compares people's choices, text spans and boxes. This project has none so far.")}
    </Empty>
  ) : (
    <Banner tone="accent" title={t('Analyzing the labels…')}>
      {rich(
        'This usually takes a few seconds, and the page updates by itself. If it takes minutes, ask your ' +
          'operator whether a processor has the role <role></role>.',
        { role: () => <code>analysis</code> },
      )}
    </Banner>
  );
}

function NoLabels({ title }: { title: string }): VNode {
  return (
    <Empty title={title}>
      {rich(
        "This page compares people's answers, to show whether you can trust them and who needs help. " +
          'It uses the labels of each source for which a lead turns them on under <link>Sources</link>. To add ' +
          'earlier work, import your files again. A connector adds it by itself.',
        { link: text => (me.project_id ? text : <a href={pageUrl('sources')}>{text}</a>) },
      )}
    </Empty>
  );
}
