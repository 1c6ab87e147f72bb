import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request } from '../api/client';
import { t } from '../i18n/messages';
import { Checklist } from '../ui/Checklist';
import { Dialog } from '../ui/Dialog';
import { Field, Form } from '../ui/Form';
import type { NewLinks } from './LinksDialog';

export type Option = [id: string, name: string];

interface InviteProps {
  options: Option[];
  onCreated: (links: NewLinks) => void;
  onClose: () => void;
}

export function InvitePeople({ options, onCreated, onClose }: InviteProps): VNode {
  const [selected, setSelected] = useState<string[]>([]);

  async function invite(): Promise<void> {
    if (selected.length === 0) throw new Error(t('Select at least one person.'));
    const links: NewLinks = { invitations: [] };
    for (const [user_id, name] of options.filter(([id]) => selected.includes(id)))
      try {
        links.invitations.push({
          name,
          ...(await request('post', '/api/v1/access/annotators', { query: { user_id } })),
        });
      } catch (error) {
        if (links.invitations.length === 0) throw error;
        // The links that were created can't be read again, so they must still be shown.
        links.failure = { name, error: error as Error };
        break;
      }
    onCreated(links);
  }

  return (
    <Dialog title={t('Invite people')} onClose={onClose}>
      {options.length === 0 ? (
        <p>
          {t(
            'Nobody is left to invite. People appear here once their work arrives. ' +
              "For a second link, open the person's page.",
          )}
        </p>
      ) : (
        <Form submitLabel={t('Create links')} onSubmit={invite} onCancel={onClose}>
          <Checklist label={t('People without access')} options={options} selected={selected} onChange={setSelected} />
        </Form>
      )}
    </Dialog>
  );
}

export function InviteClient({ options, onCreated, onClose }: InviteProps): VNode {
  const [selected, setSelected] = useState<string[]>([]);

  async function invite({ name = '' }: Record<string, string>): Promise<void> {
    if (selected.length === 0) throw new Error(t('Select at least one project.'));
    const invitation = await request('post', '/api/v1/access/clients', { body: { name, project_ids: selected } });
    onCreated({ invitations: [{ name, ...invitation }] });
  }

  return (
    <Dialog title={t('Invite a client')} onClose={onClose}>
      {options.length === 0 ? (
        <p>{t('There is no project to share yet. Connect your tool or import a file first.')}</p>
      ) : (
        <Form submitLabel={t('Create link')} onSubmit={invite} onCancel={onClose}>
          <Field label={t('Client name')} hint={t('For example, their company. The client sees it too.')}>
            <input name="name" maxLength={128} required />
          </Field>
          <Checklist label={t('Projects')} options={options} selected={selected} onChange={setSelected} />
        </Form>
      )}
    </Dialog>
  );
}
