import type { VNode } from 'preact';
import { canOperate } from '../api/identity';
import { describeWindows, measureColumns } from '../efficiency/measure';
import { describeOmitted, type Group, type Report, useReport } from '../efficiency/report';
import { Trends } from '../efficiency/Trends';
import { t } from '../i18n/messages';
import { Filters } from '../shell/Filters';
import { currentUrl, param } from '../shell/location';
import { Page } from '../shell/Page';
import { Card } from '../ui/Card';
import { Banner, Empty, Load } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';
import { ErrorsPage } from './ErrorsPage';
import { findings } from './findings';
import { ERRORS, SPEEDS, toolMeasures, toolName } from './toolMeasures';

const TOOL: Column<Group> = {
  label: t('Tool'),
  value: toolName,
  cell: tool =>
    tool.name ? (
      <a href={currentUrl({ tool: tool.name })}>
        <bdi>{tool.name}</bdi>
      </a>
    ) : (
      toolName(tool)
    ),
};

export function ToolsPage(): VNode {
  return param('errors') && canOperate() ? <ErrorsPage /> : <Overview />;
}

function Overview(): VNode {
  const tool = param('tool');
  const query = useReport(tool ? { tool } : { group_by: 'tool' });
  return (
    <Page
      title={tool ?? t('Tools')}
      parent={tool ? { label: t('All tools'), href: currentUrl({ tool: null }) } : undefined}
      controls={<Filters />}
    >
      <Load query={query}>{report => <Performance report={report} name={tool} />}</Load>
    </Page>
  );
}

function Performance({ report, name }: { report: Report; name?: string }): VNode {
  const tools = (name ? [{ ...report, name }] : report.groups).filter(tool => toolMeasures(tool).length > 0);
  const [main, ...others] = findings(tools);
  if (!main)
    return (
      <Empty title={t('No tool measurements in this period')}>
        {t(
          "Add Pipeline's browser tracker to your annotation tool to see its frame rate, load and save times and " +
            'errors. CVAT supplies all but the frame rate. Label Studio and spreadsheets supply none of them.',
        )}
      </Empty>
    );

  const measures = toolMeasures(report);
  return (
    <>
      <Banner tone={main.before ? 'warn' : 'accent'} title={main.text}>
        {main.before
          ? t('That is much slower than in the previous period ({before}).', { before: main.before })
          : tools.length > 1 && main.measure !== ERRORS && t('That is the slowest of the tools that report it.')}{' '}
        {others.find(finding => finding.measure === ERRORS)?.text}
      </Banner>
      <Card
        title={tools.length > 1 ? t('All tools') : t('Speed and errors')}
        subtitle={describeWindows(report, measures)}
      >
        <Trends report={report} measures={measures} preferred={main.measure} />
      </Card>
      {tools.length > 1 && (
        <Table
          title={t('By tool')}
          subtitle={describeOmitted(report)}
          columns={[TOOL, ...measureColumns([...SPEEDS, ERRORS], tools, main.measure)]}
          rows={tools}
          empty={null}
        />
      )}
    </>
  );
}
