// Ingest relays the engine's responses as they are, so the OpenAPI document doesn't have their types.
import { ApiError } from '../api/ApiError';
import { request } from '../api/client';
import { t } from '../i18n/messages';

/** The part of JSON Schema that the form uses. The engine validates the rest. */
export interface Parameter {
  type?: string | string[];
  description?: string;
  default?: unknown;
  enum?: unknown[];
  minimum?: number;
  maximum?: number;
  items?: Parameter;
}

export interface Algorithm {
  name: string;
  summary: string;
  reads: string[];
  parameters: { properties?: Record<string, Parameter>; required?: string[]; additionalProperties?: unknown };
}

export type Numbers = (number | null)[];

export interface AnalysisInput {
  values?: Numbers;
  columns?: Record<string, Numbers>;
  texts?: string[];
  labels?: string[][] | { project_id?: string; question?: string };
  events?: {
    name?: string;
    type?: string;
    metric?: string;
    project_id?: string;
    user_id?: string;
    [setting: string]: unknown;
  };
}

export interface AnalysisRequest {
  algorithm: string;
  parameters?: Record<string, unknown>;
  input?: AnalysisInput;
}

export interface Metadata {
  rows?: string[];
  dates?: string[];
  values?: Numbers;
  index_rows?: string[];
  forecast_rows?: string[];
  forecast_dates?: string[];
  users?: string[];
  /** False for a scheduled run that started before its events were stored. */
  is_complete?: boolean;
}

export interface Outcome<Result = Record<string, unknown>> {
  result: Result;
  metadata?: Metadata | null;
}

export async function listAlgorithms(signal: AbortSignal): Promise<Algorithm[]> {
  const response: unknown = await request('get', '/api/v1/algorithms', {}, signal).catch(explain);
  return (response as { algorithms: Algorithm[] }).algorithms;
}

export async function analyze<Result = Outcome['result']>(
  analysis: AnalysisRequest,
  signal: AbortSignal,
): Promise<Outcome<Result>> {
  const response: unknown = await request('post', '/api/v1/analyze', { body: toBody(analysis) }, signal).catch(explain);
  return response as Outcome<Result>;
}

/** Returns the job's id. */
export async function submitJob(analysis: AnalysisRequest): Promise<string> {
  return (await request('post', '/api/v1/compute', { body: toBody(analysis) })).task_id;
}

function toBody(analysis: AnalysisRequest): Blob {
  return new Blob([JSON.stringify(analysis)], { type: 'application/json' });
}

function explain(error: unknown): never {
  const code = error instanceof ApiError && error.code;
  if (code === 'analysis_not_configured')
    throw new Error(t("Analyses aren't set up on this server. Ask your operator to start an analysis engine."));
  if (code === 'engine_unavailable')
    throw new Error(t("The analysis engine isn't responding. Try again later, or ask your operator."));
  throw error;
}
