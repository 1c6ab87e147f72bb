import type { ComponentChildren, VNode } from 'preact';
import { Dialog } from './Dialog';
import { Form } from './Form';

interface ConfirmProps {
  title: string;
  label: string;
  /** If it fails, the dialog stays open and shows the error. */
  onConfirm: (values: Record<string, string>) => Promise<unknown>;
  onClose: () => void;
  /** They state the effect. */
  children: ComponentChildren;
}

/** Asks before something is removed. */
export function Confirm({ title, label, onConfirm, onClose, children }: ConfirmProps): VNode {
  return (
    <Dialog title={title} onClose={onClose}>
      <Form submitLabel={label} isDestructive onSubmit={values => onConfirm(values).then(onClose)} onCancel={onClose}>
        {children}
      </Form>
    </Dialog>
  );
}
