// Generated from the OpenAPI document by npm run schema. Do not edit.
export interface paths {
    "/api/v1/metrics/definitions": {
        parameters: {
        };
        get: operations["GetMetricDefinitions"];
    };
    "/api/v1/stats/people": {
        parameters: {
        };
        get: operations["GetPeople"];
    };
    "/api/v1/projects": {
        parameters: {
        };
        get: operations["GetProjects"];
    };
    "/api/v1/me": {
        parameters: {
        };
        get: operations["GetIdentity"];
    };
}
export type webhooks = Record<string, never>;
export interface components {
    schemas: {
        Identity: {
            name: null | string;
            scopes: string[];
            tenant: string;
            all_tenants: boolean;
            user_id: null | string;
            project_id: null | string;
            requires_key: boolean;
            operations_api: boolean;
            version: string;
        };
        KnownProject: {
            project_id: string;
            project_name: null | string;
            users: number;
            last_activity: null | string;
        };
        KnownProjects: {
            projects: components["schemas"]["KnownProject"][];
            next_cursor: null | string;
        };
        MetricDefinition: {
            name: string;
            text: string;
            formula: null | string;
            unit: string;
            over_nothing: null | number;
            needs_time: boolean;
        };
        MetricDefinitions: {
            metrics: components["schemas"]["MetricDefinition"][];
            quality: components["schemas"]["MetricDefinition"][];
            thresholds: {
                [key: string]: number;
            };
        };
        MetricValues: {
            events: number;
            total_annotations: number;
            total_time: number;
            avg_annotation_time?: null | number;
            active_time_s?: null | number;
            session_time_s?: null | number;
            idle_time_s?: null | number;
            idle_ratio?: null | number;
            sessions?: null | number;
            active_users?: null | number;
            annotations_completed: number;
            net_annotations: number;
            annotations_per_hour?: null | number;
            time_per_object_p50_ms?: null | number;
            time_per_object_p90_ms?: null | number;
            time_per_object_mean_ms?: null | number;
            success_rate?: null | number;
            save_success_rate?: null | number;
            rework_rate?: null | number;
            undo_rate?: null | number;
            first_pass_rate?: null | number;
            assist_rate?: null | number;
            assist_edit_rate?: null | number;
            items: number;
            items_per_hour?: null | number;
            time_per_item_s?: null | number;
            load_p50_ms?: null | number;
            load_p95_ms?: null | number;
            frame_switch_p50_ms?: null | number;
            frame_switch_p95_ms?: null | number;
            save_p50_ms?: null | number;
            save_p95_ms?: null | number;
            fps_p5?: null | number;
            fps_p50?: null | number;
            errors: number;
            errors_per_hour?: null | number;
            duration_outliers: number;
            tasks_submitted: number;
            tasks_judged: number;
            tasks_accepted: number;
            tasks_fixed: number;
            tasks_returned: number;
            acceptance_rate?: null | number;
            tasks_skipped: number;
            tasks_reviewed: number;
            reviews_accepted: number;
            reviews_fixed: number;
            reviews_returned: number;
            tasks_timed?: null | number;
            task_time_p50_s?: null | number;
            task_time_p90_s?: null | number;
            task_time_mean_s?: null | number;
            reviews_timed?: null | number;
            review_time_p50_s?: null | number;
            review_time_p90_s?: null | number;
            review_time_mean_s?: null | number;
        };
        PeopleTable: {
            project_id: null | string;
            project_name: null | string;
            window: components["schemas"]["ReportWindow"];
            sort: string;
            order: string;
            count: number;
            total: components["schemas"]["MetricValues"];
            people: components["schemas"]["Person"][];
            tasks_complete_from: null | string;
            tasks_complete_to: null | string;
            definitions: string;
        };
        Person: {
            user_id: string;
            user_name: null | string;
            events: number;
            total_annotations: number;
            total_time: number;
            avg_annotation_time?: null | number;
            active_time_s?: null | number;
            session_time_s?: null | number;
            idle_time_s?: null | number;
            idle_ratio?: null | number;
            sessions?: null | number;
            active_users?: null | number;
            annotations_completed: number;
            net_annotations: number;
            annotations_per_hour?: null | number;
            time_per_object_p50_ms?: null | number;
            time_per_object_p90_ms?: null | number;
            time_per_object_mean_ms?: null | number;
            success_rate?: null | number;
            save_success_rate?: null | number;
            rework_rate?: null | number;
            undo_rate?: null | number;
            first_pass_rate?: null | number;
            assist_rate?: null | number;
            assist_edit_rate?: null | number;
            items: number;
            items_per_hour?: null | number;
            time_per_item_s?: null | number;
            load_p50_ms?: null | number;
            load_p95_ms?: null | number;
            frame_switch_p50_ms?: null | number;
            frame_switch_p95_ms?: null | number;
            save_p50_ms?: null | number;
            save_p95_ms?: null | number;
            fps_p5?: null | number;
            fps_p50?: null | number;
            errors: number;
            errors_per_hour?: null | number;
            duration_outliers: number;
            tasks_submitted: number;
            tasks_judged: number;
            tasks_accepted: number;
            tasks_fixed: number;
            tasks_returned: number;
            acceptance_rate?: null | number;
            tasks_skipped: number;
            tasks_reviewed: number;
            reviews_accepted: number;
            reviews_fixed: number;
            reviews_returned: number;
            tasks_timed?: null | number;
            task_time_p50_s?: null | number;
            task_time_p90_s?: null | number;
            task_time_mean_s?: null | number;
            reviews_timed?: null | number;
            review_time_p50_s?: null | number;
            review_time_p90_s?: null | number;
            review_time_mean_s?: null | number;
        };
        ReportWindow: {
            from: null | string;
            to: null | string;
        };
    };
    responses: never;
    parameters: never;
    requestBodies: never;
    headers: never;
    pathItems: never;
}
export type $defs = Record<string, never>;
export interface operations {
    GetMetricDefinitions: {
        parameters: {
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["MetricDefinitions"];
                };
            };
        };
    };
    GetPeople: {
        parameters: {
            query?: {
                tool?: string;
                annotation_type?: string;
                gap_s?: number;
                from?: string;
                to?: string;
                days?: number;
                period?: string;
                tz?: string;
                project_id?: string;
                sort?: string;
                order?: string;
                limit?: number;
                offset?: number;
                columns?: string;
                format?: string;
                bom?: boolean;
                escape_formulas?: boolean;
                separator?: string;
                decimal?: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["PeopleTable"];
                    "text/csv": components["schemas"]["PeopleTable"];
                };
            };
        };
    };
    GetProjects: {
        parameters: {
            query?: {
                search?: string;
                limit?: number;
                cursor?: string;
                user_id?: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["KnownProjects"];
                };
            };
        };
    };
    GetIdentity: {
        parameters: {
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["Identity"];
                };
            };
        };
    };
}
