import { annotator } from './efficiency/annotator.js';
import { events } from './efficiency/events.js';
import { forecast } from './efficiency/forecast.js';
import { labels } from './efficiency/labels.js';
import { overview as efficiency } from './efficiency/overview.js';
import { people } from './efficiency/people.js';
import { project } from './efficiency/project.js';
import { quality } from './efficiency/quality.js';
import { reviews } from './efficiency/reviews.js';
import { schedules } from './efficiency/schedules.js';
import { tools } from './efficiency/tools.js';
import { analyses } from './pipeline/analyses.js';
import { consumers } from './pipeline/consumers.js';
import { failures } from './pipeline/failures.js';
import { ingest } from './pipeline/ingest.js';
import { overview as pipeline } from './pipeline/overview.js';
import { processes } from './pipeline/processes.js';
import { stores } from './pipeline/stores.js';

/** By the folder that Grafana shows them in. */
export const folders = {
  efficiency: [efficiency, project, people, annotator, reviews, labels, tools, events, forecast, schedules, quality],
  pipeline: [pipeline, ingest, consumers, failures, stores, analyses, processes],
};
