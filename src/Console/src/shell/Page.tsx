import type { ComponentChildren, VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import { Icon } from '../ui/Icon';

interface PageProps {
  title: string;
  subtitle?: ComponentChildren;
  /** The page that this one is a detail of. */
  parent?: { label: string; href: string };
  /** Filters and buttons, shown beside the title. */
  controls?: ComponentChildren;
  children: ComponentChildren;
}

export function Page({ title, subtitle, parent, controls, children }: PageProps): VNode {
  useEffect(() => {
    document.title = `${title} · Pipeline`;
  }, [title]);
  return (
    <div class="page">
      <div class="page-header">
        <div>
          {parent && (
            <a class="parent-link" href={parent.href}>
              <Icon name="back" /> {parent.label}
            </a>
          )}
          <h1>{title}</h1>
          {subtitle && <p class="muted">{subtitle}</p>}
        </div>
        {controls && <div class="row">{controls}</div>}
      </div>
      {children}
    </div>
  );
}
