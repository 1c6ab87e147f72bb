// tools/i18n/plugin.js generates this module from the files in locales.
declare module 'virtual:catalogs' {
  type Loader = () => Promise<{ default: import('./messages').Catalog }>;

  /** By language tag. The keys of `pages` are message ids, and those of `api` are English templates. */
  export const catalogs: Record<string, { pages: Loader; api: Loader }>;
}
