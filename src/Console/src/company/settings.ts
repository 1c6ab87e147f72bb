export interface CompanySettings {
  issuer: string;
  client_id: string;
  scopes: string;
  audience: string;
}

/** The provider redirects to this page after signing in and out. Operators register its address, so it can't change. */
export const REDIRECT_PAGE = 'sign-in';

/** Ingest adds the settings to the page. They are null if company sign-in is off. */
export const companySettings: CompanySettings | null = JSON.parse(
  document.querySelector<HTMLMetaElement>('meta[name=company-sign-in]')?.content ?? 'null',
);
