import type { VNode } from 'preact';
import { t } from '../i18n/messages';
import { formatPercent } from '../ui/format';
import { Progress } from '../ui/Stat';
import { Table } from '../ui/Table';
import { className, type Question } from './results';

const PAGE_SIZE = 5;

export function Classes({ question: { classes, confusions } }: { question: Question }): VNode | null {
  if (classes.length === 0) return null;
  return (
    <div class="columns quality-classes">
      <Table
        title={t('Class usage')}
        rows={classes}
        pageSize={PAGE_SIZE}
        empty={null}
        columns={[
          { label: t('Class'), wraps: true, value: row => className(row.class) },
          { label: t('Uses'), isNumber: true, value: row => row.count },
          {
            label: t('Share'),
            isAnswer: true,
            isNumber: true,
            value: row => row.share,
            cell: row => (
              <>
                {formatPercent(row.share)} <Progress value={row.share} label={className(row.class)} />
              </>
            ),
          },
        ]}
      />
      {confusions.length > 0 && (
        <Table
          title={t('Confused classes')}
          rows={confusions}
          pageSize={PAGE_SIZE}
          empty={null}
          columns={[
            { label: t('Class'), wraps: true, value: row => className(row.class) },
            { label: t('Confused with'), wraps: true, value: row => className(row.other_class) },
            {
              label: t('count::Tasks'),
              isAnswer: true,
              definition: t(
                'The tasks on which someone used one of the classes where the consensus has the other. A frequent ' +
                  'pair may need clearer instructions.',
              ),
              isNumber: true,
              value: row => row.tasks,
            },
          ]}
        />
      )}
    </div>
  );
}
