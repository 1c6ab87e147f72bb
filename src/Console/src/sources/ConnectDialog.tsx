import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request, type Schema } from '../api/client';
import { Code } from '../ui/Card';
import { Dialog } from '../ui/Dialog';
import { Choice, Field, Form } from '../ui/Form';
import { formatCount, formatNumber } from '../ui/format';
import { Banner } from '../ui/Messages';

export const TOOLS: Record<string, { title: string; tokenHint: string }> = {
  'label-studio': {
    title: 'Label Studio',
    tokenHint:
      'Create one under Account & Settings → Personal Access Token. On Enterprise, use an owner or administrator.',
  },
  cvat: {
    title: 'CVAT',
    tokenHint: 'Create a read-only one under Profile → Security, or enter NAME:PASSWORD.',
  },
};

interface ConnectDialogProps {
  /** The connector to change. Without it, a new one is added. */
  connector?: Schema<'ConnectorStatus'>;
  others: Schema<'ConnectorStatus'>[];
  onClose: () => void;
}

/** The first submit only checks the settings. The second saves them, if they are still the same. */
export function ConnectDialog({ connector, others, onClose }: ConnectDialogProps): VNode {
  const [kind, setKind] = useState(connector?.kind ?? 'label-studio');
  const [checked, setChecked] = useState<{ settings: string; result: Schema<'ConnectorCheck'> }>();

  async function submit(values: Record<string, string>): Promise<void> {
    const name = connector?.name ?? (values.name?.trim() || kind);
    if (!connector && others.some(other => other.name === name))
      throw new Error(`A connector named ${name} exists. Enter another name, or edit that connector.`);
    const body = {
      kind,
      url: values.url?.trim(),
      token: values.token || undefined,
      organization: values.organization?.trim(),
      projects: values.projects?.match(/\d+/g)?.map(Number),
      interval_s: connector?.interval_s,
    };
    const settings = JSON.stringify([name, body]);
    const dry_run = checked?.settings !== settings;
    const result = await request('put', '/api/v1/connectors/{name}', { path: { name }, query: { dry_run }, body });
    if (dry_run) setChecked({ settings, result });
    else onClose();
  }

  return (
    <Dialog title={connector ? `Edit ${connector.name}` : 'Connect a tool'} onClose={onClose}>
      {!connector && (
        <div>
          <Choice
            label="Tool"
            options={Object.entries(TOOLS).map(([name, { title }]) => [name, title])}
            value={kind}
            onChange={value => {
              setKind(value);
              setChecked(undefined);
            }}
          />
        </div>
      )}
      <Form submitLabel={checked ? (connector ? 'Save' : 'Connect') : 'Check'} onSubmit={submit} onCancel={onClose}>
        <div class="stack" onInput={() => setChecked(undefined)}>
          <Field label="Address" hint="The tool's start page, as Pipeline's server reaches it.">
            <input name="url" type="url" placeholder="https://" defaultValue={connector?.url} required />
          </Field>
          <Field label="Token" hint={connector ? 'Leave it empty to keep the stored one.' : TOOLS[kind]?.tokenHint}>
            {/* new-password keeps a browser from filling in the key of the console. */}
            <input name="token" type="password" autocomplete="new-password" required={!connector} />
          </Field>
          {kind === 'cvat' && (
            <Field label="Organization" hint="Its short name, if your projects belong to one.">
              <input name="organization" defaultValue={connector?.organization ?? ''} />
            </Field>
          )}
          <Field label="Project numbers">
            <input
              name="projects"
              placeholder="All projects"
              pattern="[\d, ]*"
              title="Numbers, such as 3, 7"
              defaultValue={connector?.projects.join(', ')}
            />
          </Field>
          {!connector && (
            <Field label="Name" hint="Only needed for a second installation of the tool.">
              <input name="name" placeholder={kind} />
            </Field>
          )}
        </div>
        {checked && <CheckResult {...checked.result} />}
      </Form>
    </Dialog>
  );
}

function CheckResult({ account, projects, warnings }: Schema<'ConnectorCheck'>): VNode {
  const lines = projects.map(
    ({ id, name, tasks, to_do }) =>
      `${id}: ${name ?? 'No name'}${tasks === null ? '' : `, ${formatCount(tasks, 'task')}, ${formatNumber(to_do)} to do`}`,
  );
  return (
    <>
      <Banner tone="good">{`Signed in as ${account.name} and found ${formatCount(projects.length, 'project')}. Nothing is saved yet.`}</Banner>
      {lines.length > 0 && <Code value={lines.join('\n')} />}
      {warnings.map(({ detail }) => (
        <Banner key={detail} tone="warn">
          {detail}
        </Banner>
      ))}
    </>
  );
}
