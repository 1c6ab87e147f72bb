import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { useQuery } from '../api/useQuery';
import { t } from '../i18n/messages';
import { Filters } from '../shell/Filters';
import { currentUrl, param } from '../shell/location';
import { Page } from '../shell/Page';
import { selectedProject, selectedWindow } from '../shell/selection';
import { formatDateTime, formatList, formatWindow, NONE, sentences } from '../ui/format';
import { Empty, Load } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';
import { toolName, UNNAMED } from './toolMeasures';

function columns(showsTools: boolean): Column<Schema<'ErrorMessage'>>[] {
  return [
    { label: t('Message'), wraps: true, value: e => e.message, cell: e => <bdi>{e.message || NONE}</bdi> },
    {
      label: t('Tool'),
      value: e => formatList(e.tools.map(name => toolName({ name }))),
      wraps: true,
      isDownloadOnly: !showsTools,
    },
    { label: t('result::Count'), isNumber: true, isAnswer: true, value: e => e.count },
    { label: t('Last time'), value: e => e.last_at, cell: e => formatDateTime(e.last_at) },
  ];
}

/** The errors of one tool or of all, by message. */
export function ErrorsPage(): VNode {
  const tool = param('errors') === UNNAMED ? '' : param('tool');
  const query = { ...selectedWindow(), project_id: selectedProject(), tool };
  const list = useQuery('/api/v1/ops/tool-errors', { query });
  return (
    <Page
      title={tool === undefined ? t('Errors of all tools') : t('Errors of {tool}', { tool: toolName({ name: tool }) })}
      parent={{ label: t('All tools'), href: currentUrl({ tool: null, errors: null }) }}
      controls={<Filters />}
    >
      <Load query={list}>
        {({ window, errors, messages, unlisted }) => {
          const omitted =
            unlisted > 0 &&
            t(
              "{unlisted, number} of them {unlisted, plural, one {isn't} other {aren't}} listed. The list has the " +
                'most frequent messages of the latest errors that are still stored.',
              { unlisted },
            );
          return (
            <Table
              title={t('By message')}
              subtitle={
                errors > 0 &&
                sentences(
                  t('{errors, plural, one {# error} other {# errors}}, {period}.', {
                    errors,
                    period: formatWindow(window),
                  }),
                  omitted,
                )
              }
              columns={columns(tool === undefined)}
              rows={messages}
              empty={<Empty title={t('No errors to list')}>{t('Change the period or the filters.')}</Empty>}
            />
          );
        }}
      </Load>
    </Page>
  );
}
