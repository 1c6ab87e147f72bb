// tools/i18n/plugin.js generates this module from the files in locales.
declare module 'virtual:catalogs' {
  type Loader<Section = import('./messages').Catalog> = () => Promise<{ default: Section }>;

  /** By language tag. The keys are message ids in `pages`, KIND:CODE in `codes`, and English templates in `api`. */
  export const catalogs: Record<string, { pages: Loader; codes: Loader<Record<string, string>>; api: Loader }>;
}
