import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request, type Schema } from '../api/client';
import { apiText } from '../i18n/apiText';
import { codeText } from '../i18n/codeText';
import { t } from '../i18n/messages';
import { Code } from '../ui/Card';
import { Dialog } from '../ui/Dialog';
import { Choice, Field, Form } from '../ui/Form';
import { formatNumber } from '../ui/format';
import { Banner } from '../ui/Messages';
import { TOOLS } from './tools';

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
      throw new Error(t('A connector named {name} exists. Enter another name, or edit that connector.', { name }));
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
    // The check has shown the warning about a changed address, so saving confirms it.
    const query = { dry_run, moved: connector !== undefined };
    const result = await request('put', '/api/v1/connectors/{name}', { path: { name }, query, body });
    if (dry_run) setChecked({ settings, result });
    else onClose();
  }

  return (
    <Dialog title={connector ? t('Edit {name}', { name: connector.name }) : t('Connect a tool')} onClose={onClose}>
      {!connector && (
        <div>
          <Choice
            label={t('Tool')}
            options={Object.entries(TOOLS).map(([name, { title }]) => [name, title])}
            value={kind}
            onChange={value => {
              setKind(value);
              setChecked(undefined);
            }}
          />
        </div>
      )}
      <Form
        submitLabel={checked ? (connector ? t('Save') : t('Connect')) : t('Check')}
        onSubmit={submit}
        onCancel={onClose}
      >
        <div class="stack" onInput={() => setChecked(undefined)}>
          <Field label={t('Address')} hint={t("The tool's start page, as Pipeline's server reaches it.")}>
            <input name="url" type="url" placeholder="https://" defaultValue={connector?.url} required />
          </Field>
          <Field
            label={t('Token')}
            hint={connector ? t('Leave it empty to keep the stored one.') : TOOLS[kind]?.tokenHint}
          >
            {/* new-password keeps a browser from filling in the key of the console. */}
            <input name="token" type="password" autocomplete="new-password" required={!connector} />
          </Field>
          {kind === 'cvat' && (
            <Field label={t('Organization')} hint={t('Its short name, if your projects belong to one.')}>
              <input name="organization" defaultValue={connector?.organization ?? ''} />
            </Field>
          )}
          <Field label={t('Project numbers')}>
            <input
              name="projects"
              placeholder={t('All projects')}
              pattern="[\d,，、 ]*"
              title={t('Numbers, such as 3, 7')}
              defaultValue={connector?.projects.join(', ')}
            />
          </Field>
          {!connector && (
            <Field label={t('connector::Name')} hint={t('Only needed for a second installation of the tool.')}>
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
  const lines = projects.map(({ id, name, tasks, to_do }) => {
    const project = `${id}: ${name ?? t('No name')}`;
    return tasks === null
      ? project
      : t('{project}, {tasks, plural, one {# task} other {# tasks}}, {left} to do', {
          project,
          tasks,
          left: formatNumber(to_do),
        });
  });
  return (
    <>
      <Banner tone="good">
        {t('Signed in as {name} and found {n, plural, one {# project} other {# projects}}. Nothing is saved yet.', {
          name: account.name,
          n: projects.length,
        })}
      </Banner>
      {lines.length > 0 && <Code value={lines.join('\n')} />}
      {warnings.map(({ reason, detail }) => (
        <Banner key={detail} tone="warn">
          {codeText('warning', reason) ?? apiText(detail)}
        </Banner>
      ))}
    </>
  );
}
