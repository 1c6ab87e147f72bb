import type { VNode } from 'preact';
import { me } from '../api/identity';
import { t } from '../i18n/messages';
import { currentUrl, pageUrl } from '../shell/location';
import { sentences } from '../ui/format';
import { Badge } from '../ui/Messages';
import { allTenantsUrl, type Overview, type Problem } from './names';
import { partOf } from './parts';
import { describeProblem, hostName } from './wording';

const PAGES: Record<string, string> = {
  'dead-letters': t('Open dead letters'),
  alerts: t('Open alerts'),
  sources: t('Open sources'),
};

function pageLink({ page, cause, subject }: Problem): { href: string; label: string } | undefined {
  if (!page) return undefined;
  if (cause === 'records_lost') return { href: '#incidents', label: t('See the incidents') };
  if (page === 'status')
    return { href: '#traffic-rules', label: cause === 'paused' ? t('See why, or resume') : t('See the traffic rules') };
  const label = PAGES[page] ?? page;
  if (page === 'dead-letters') return { href: allTenantsUrl(page), label };
  // The subject of a schedule or a connector is TENANT/NAME, and their pages show one tenant.
  const tenant = subject.slice(0, subject.lastIndexOf('/'));
  return { href: pageUrl(page, tenant === me.tenant ? {} : { tenant }), label };
}

/** Leads to the page that fixes a problem, or else to its details. */
export function FixLink({ problem }: { problem: Problem }): VNode {
  const part = partOf(problem);
  const details = { href: part ? currentUrl({ part }) : '#findings', label: t('What to do') };
  const { href, label } = pageLink(problem) ?? details;
  return (
    <a class="button" href={href}>
      {label}
    </a>
  );
}

/** One entry for each cause. The hosts' own words are English, like their logs and settings. */
export function Problems({ problems, overview }: { problems: Problem[]; overview: Overview }): VNode {
  return (
    <ul class="problems">
      {problems.map(problem => {
        const { cause, effect } = describeProblem(problem, overview);
        const [main, ...related] = problem.findings;
        const link = pageLink(problem);
        return (
          <li key={`${problem.cause} ${problem.subject || main?.finding}`}>
            <p class="row">
              <Badge tone={problem.is_critical ? 'bad' : 'warn'}>
                {problem.is_critical ? t('Critical') : t('Warning')}
              </Badge>
              <strong>{sentences(cause, effect)}</strong>
            </p>
            <p class="muted" lang="en">
              {main?.finding}
            </p>
            {link ? (
              <p>
                <a href={link.href}>{link.label}</a>
              </p>
            ) : (
              <p>
                {t('What to do:')} <span lang="en">{problem.fix}</span>
              </p>
            )}
            {related.length > 0 && (
              <details>
                <summary>
                  {t('{n, plural, one {# related report} other {# related reports}}', { n: related.length })}
                </summary>
                {related.map((finding, i) => (
                  <p key={i} class="muted small">
                    {hostName(finding)}: <span lang="en">{finding.finding}</span>
                  </p>
                ))}
              </details>
            )}
          </li>
        );
      })}
    </ul>
  );
}
