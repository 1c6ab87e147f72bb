// Generated from the OpenAPI document by npm run schema. Do not edit.
export interface paths {
    "/api/v1/stats/efficiency": {
        parameters: {
        };
        get: operations["GetEfficiency"];
    };
    "/api/v1/stats/quality": {
        parameters: {
        };
        get: operations["GetQuality"];
    };
    "/api/v1/stats/users/{user_id}/summary": {
        parameters: {
        };
        get: operations["GetUserSummary"];
    };
    "/api/v1/stats/users/{user_id}/timeline": {
        parameters: {
        };
        get: operations["GetUserTimeline"];
    };
    "/api/v1/stats/people/summary": {
        parameters: {
        };
        get: operations["GetPeopleSummary"];
    };
    "/api/v1/stats/timesheet": {
        parameters: {
        };
        get: operations["GetTimesheet"];
    };
    "/api/v1/stats/timesheet/summary": {
        parameters: {
        };
        get: operations["GetTimesheetSummary"];
    };
    "/api/v1/stats/events": {
        parameters: {
        };
        get: operations["GetEventNames"];
    };
    "/api/v1/stats/events/series": {
        parameters: {
        };
        get: operations["GetEventSeries"];
    };
    "/api/v1/stats/events/rows": {
        parameters: {
        };
        get: operations["GetEventRows"];
    };
    "/api/v1/stats/attention": {
        parameters: {
        };
        get: operations["GetAttention"];
    };
    "/api/v1/stats/projects": {
        parameters: {
        };
        get: operations["GetProjectOverview"];
    };
    "/api/v1/stats/projects/{project_id}/throughput": {
        parameters: {
        };
        get: operations["GetThroughput"];
    };
    "/api/v1/metrics/definitions": {
        parameters: {
        };
        get: operations["GetMetricDefinitions"];
    };
    "/api/v1/names": {
        parameters: {
        };
        get: operations["GetNames"];
        put: operations["SetNames"];
    };
    "/api/v1/users": {
        parameters: {
        };
        get: operations["GetUsers"];
    };
    "/api/v1/projects": {
        parameters: {
        };
        get: operations["GetProjects"];
    };
    "/api/v1/projects/{project_id}/plan": {
        parameters: {
        };
        get: operations["GetPlan"];
        put: operations["SetPlan"];
        delete: operations["RemovePlan"];
    };
    "/api/v1/projects/{project_id}/forecast": {
        parameters: {
        };
        get: operations["GetForecast"];
    };
    "/api/v1/users/{user_id}/open-tasks": {
        parameters: {
        };
        get: operations["GetOpenTasks"];
    };
    "/api/v1/projects/{project_id}/tasks": {
        parameters: {
        };
        get: operations["GetAnnotationTasks"];
    };
    "/api/v1/projects/{project_id}/tasks/{task_id}": {
        parameters: {
        };
        get: operations["GetAnnotationTask"];
    };
    "/api/v1/team/people": {
        parameters: {
        };
        get: operations["GetPersonProfiles"];
    };
    "/api/v1/team/people/{user_id}": {
        parameters: {
        };
        get: operations["GetPersonProfile"];
        put: operations["SetPersonProfile"];
    };
    "/api/v1/team/teams": {
        parameters: {
        };
        get: operations["GetTeamNames"];
    };
    "/api/v1/team/merges/{user_id}": {
        parameters: {
        };
        put: operations["MergePerson"];
        delete: operations["UndoMerge"];
    };
    "/api/v1/team/suggestions": {
        parameters: {
        };
        get: operations["GetMergeSuggestions"];
    };
    "/api/v1/team/archived-projects": {
        parameters: {
        };
        get: operations["GetArchivedProjects"];
    };
    "/api/v1/team/archived-projects/{project_id}": {
        parameters: {
        };
        put: operations["ArchiveProject"];
        delete: operations["RestoreProject"];
    };
    "/api/v1/team/calendar": {
        parameters: {
        };
        get: operations["GetCalendar"];
        put: operations["SetCalendar"];
    };
    "/api/v1/events/stats/{user_id}": {
        parameters: {
        };
        get: operations["GetUserStatistics"];
    };
    "/api/v1/sources": {
        parameters: {
        };
        post: operations["PostSource"];
    };
    "/api/v1/stats/agreement": {
        parameters: {
        };
        get: operations["GetAgreementOverview"];
    };
    "/api/v1/stats/projects/{project_id}/agreement": {
        parameters: {
        };
        get: operations["GetAgreement"];
    };
    "/api/v1/stats/projects/{project_id}/consensus": {
        parameters: {
        };
        get: operations["GetConsensus"];
    };
    "/api/v1/projects/{project_id}/label-settings": {
        parameters: {
        };
        patch: operations["ChangeLabelSettings"];
    };
    "/api/v1/label-sources": {
        parameters: {
        };
        get: operations["ListLabelSources"];
    };
    "/api/v1/label-sources/{source}": {
        parameters: {
        };
        put: operations["TurnLabelsOn"];
        delete: operations["TurnLabelsOff"];
    };
    "/api/v1/imports": {
        parameters: {
        };
        get: operations["ListImports"];
    };
    "/api/v1/imports/{id}": {
        parameters: {
        };
        get: operations["GetImport"];
        delete: operations["UndoImport"];
    };
    "/api/v1/imports/uncounted": {
        parameters: {
        };
        get: operations["ListUncountedWork"];
        delete: operations["DismissOutliers"];
    };
    "/api/v1/imports/uncounted/{id}/count": {
        parameters: {
        };
        post: operations["CountHeldRow"];
    };
    "/api/v1/imports/{id}/uncounted/count": {
        parameters: {
        };
        post: operations["CountHeldRowsOfImport"];
    };
    "/api/v1/imports/uncounted/{id}": {
        parameters: {
        };
        delete: operations["DismissUncountedWork"];
    };
    "/api/v1/imports/{id}/uncounted": {
        parameters: {
        };
        delete: operations["DismissUncountedWorkOfImport"];
    };
    "/api/v1/imports/entries": {
        parameters: {
        };
        get: operations["ListEntries"];
        post: operations["AddEntry"];
    };
    "/api/v1/imports/earlier": {
        parameters: {
        };
        get: operations["ListEarlierWork"];
    };
    "/api/v1/imports/earlier/undo": {
        parameters: {
        };
        post: operations["UndoEarlierWork"];
    };
    "/api/v1/pay/rates": {
        parameters: {
        };
        get: operations["ListRates"];
        put: operations["SetRate"];
        delete: operations["RemoveRate"];
    };
    "/api/v1/pay/currency": {
        parameters: {
        };
        put: operations["SetCurrency"];
    };
    "/api/v1/pay/merge-effect": {
        parameters: {
        };
        get: operations["GetMergeEffect"];
    };
    "/api/v1/pay/months": {
        parameters: {
        };
        get: operations["ListPayMonths"];
    };
    "/api/v1/pay/months/{month}": {
        parameters: {
        };
        get: operations["GetStatement"];
    };
    "/api/v1/pay/me/{month}": {
        parameters: {
        };
        get: operations["GetOwnStatement"];
    };
    "/api/v1/pay/months/{month}/close": {
        parameters: {
        };
        post: operations["CloseMonth"];
    };
    "/api/v1/pay/months/{month}/reopen": {
        parameters: {
        };
        post: operations["ReopenMonth"];
    };
    "/api/v1/pay/months/{month}/earlier": {
        parameters: {
        };
        get: operations["ListEarlierMonths"];
    };
    "/api/v1/connectors": {
        parameters: {
        };
        get: operations["ListConnectors"];
    };
    "/api/v1/connectors/{name}": {
        parameters: {
        };
        get: operations["GetConnector"];
        put: operations["SaveConnector"];
        delete: operations["RemoveConnector"];
    };
    "/api/v1/connectors/{name}/sync": {
        parameters: {
        };
        post: operations["SyncConnector"];
    };
    "/api/v1/analyze": {
        parameters: {
        };
        post: operations["Analyze"];
    };
    "/api/v1/algorithms": {
        parameters: {
        };
        get: operations["Algorithms"];
    };
    "/api/v1/schedules/preview": {
        parameters: {
        };
        post: operations["PreviewDraftSchedule"];
    };
    "/api/v1/compute": {
        parameters: {
        };
        post: operations["Compute"];
    };
    "/api/v1/task/{id}": {
        parameters: {
        };
        get: operations["GetTask"];
        delete: operations["CancelTask"];
    };
    "/api/v1/task/{id}/request": {
        parameters: {
        };
        get: operations["GetTaskRequest"];
    };
    "/api/v1/task/{id}/resubmit": {
        parameters: {
        };
        post: operations["ResubmitTask"];
    };
    "/api/v1/schedules/{name}": {
        parameters: {
        };
        get: operations["GetSchedule"];
        put: operations["SaveSchedule"];
        delete: operations["DeleteSchedule"];
    };
    "/api/v1/schedules/{name}/run": {
        parameters: {
        };
        post: operations["RunSchedule"];
    };
    "/api/v1/schedules/{name}/dismissals": {
        parameters: {
        };
        post: operations["DismissSilentSenders"];
    };
    "/api/v1/schedules": {
        parameters: {
        };
        get: operations["ListSchedules"];
    };
    "/api/v1/schedules/{name}/details": {
        parameters: {
        };
        get: operations["GetScheduleDetails"];
    };
    "/api/v1/ops/dead-letters": {
        parameters: {
        };
        get: operations["ListDeadLetters"];
    };
    "/api/v1/ops/dead-letters/groups": {
        parameters: {
        };
        get: operations["GroupDeadLetters"];
    };
    "/api/v1/ops/dead-letters/redrive": {
        parameters: {
        };
        post: operations["RedriveDeadLetters"];
    };
    "/api/v1/ops/dead-letters/discard": {
        parameters: {
        };
        post: operations["DiscardDeadLetters"];
    };
    "/api/v1/ops/dead-letters/{consumer}/{topic_id}/{partition}/{offset}": {
        parameters: {
        };
        get: operations["GetDeadLetter"];
    };
    "/api/v1/ops/replays": {
        parameters: {
        };
        get: operations["ListReplays"];
        post: operations["StartReplay"];
    };
    "/api/v1/ops/replays/{name}": {
        parameters: {
        };
        get: operations["GetReplay"];
        delete: operations["DiscardReplay"];
    };
    "/api/v1/ops/replays/{name}/diff": {
        parameters: {
        };
        get: operations["DiffReplay"];
    };
    "/api/v1/ops/replays/{name}/promotion": {
        parameters: {
        };
        post: operations["PromoteReplay"];
    };
    "/api/v1/me": {
        parameters: {
        };
        get: operations["GetIdentity"];
    };
    "/api/v1/access": {
        parameters: {
        };
        get: operations["ListGrants"];
    };
    "/api/v1/access/annotators": {
        parameters: {
        };
        post: operations["InviteAnnotator"];
    };
    "/api/v1/access/clients": {
        parameters: {
        };
        post: operations["InviteClient"];
    };
    "/api/v1/access/{id}": {
        parameters: {
        };
        delete: operations["RevokeGrant"];
    };
    "/api/v1/access/redemption": {
        parameters: {
        };
        post: operations["RedeemInvitation"];
    };
    "/api/v1/ops/tool-errors": {
        parameters: {
        };
        get: operations["GetToolErrors"];
    };
    "/api/v1/ops/trail/{event_id}": {
        parameters: {
        };
        get: operations["GetTrail"];
    };
    "/api/v1/ops/trail/{topic}/{partition}/{offset}": {
        parameters: {
        };
        get: operations["GetTrailOfOffset"];
    };
    "/api/v1/ops/trail": {
        parameters: {
        };
        get: operations["GetTrailOfUser"];
    };
    "/api/v1/ops/tail": {
        parameters: {
        };
        get: operations["GetTail"];
    };
    "/api/v1/ops/rejections": {
        parameters: {
        };
        get: operations["GetRejections"];
    };
    "/api/v1/ops/switches": {
        parameters: {
        };
        get: operations["ListSwitches"];
        post: operations["AddSwitch"];
    };
    "/api/v1/ops/switches/{id}": {
        parameters: {
        };
        delete: operations["EndSwitch"];
    };
    "/api/v1/ops/instances": {
        parameters: {
        };
        get: operations["ListInstances"];
    };
    "/api/v1/ops/overview": {
        parameters: {
        };
        get: operations["GetOverview"];
    };
    "/api/v1/ops/overview/history": {
        parameters: {
        };
        get: operations["GetOverviewHistory"];
    };
    "/api/v1/ops/advice": {
        parameters: {
        };
        get: operations["GetAdvice"];
    };
    "/api/v1/ops/advice/baseline": {
        parameters: {
        };
        post: operations["SaveBaseline"];
        delete: operations["DeleteBaseline"];
    };
    "/api/v1/ops/incidents": {
        parameters: {
        };
        get: operations["ListIncidents"];
    };
    "/api/v1/ops/incidents/{id}/acknowledge": {
        parameters: {
        };
        post: operations["AcknowledgeIncident"];
    };
    "/api/v1/ops/tasks": {
        parameters: {
        };
        get: operations["ListTasks"];
    };
    "/api/v1/ops/tasks/algorithms": {
        parameters: {
        };
        get: operations["TaskFigures"];
    };
    "/api/v1/ops/workers": {
        parameters: {
        };
        get: operations["ListWorkers"];
    };
    "/api/v1/ops/queues": {
        parameters: {
        };
        get: operations["ListQueues"];
    };
}
export type webhooks = Record<string, never>;
export interface components {
    schemas: {
        Advice: {
            at: string;
            state: string;
            summary: string;
            bottleneck: null | components["schemas"]["Bottleneck"];
            headroom: null | components["schemas"]["Headroom"];
            score: null | number;
            objectives: components["schemas"]["Objective"][];
            baseline_saved_at: null | string;
            trends: components["schemas"]["CostTrend"][];
            forecasts: components["schemas"]["SpaceForecast"][];
            tuning_steps: components["schemas"]["TuningStep"][];
        };
        AgreementOverview: {
            projects: components["schemas"]["ProjectAgreement"][];
        };
        AlertFinding: {
            text: string;
            subject: components["schemas"]["Subject"];
            kind: components["schemas"]["FindingKind"];
            at: null | string;
            value: null | number;
            limit: null | number;
            date?: null | string;
            is_late: boolean;
        };
        AlgorithmFault: {
            file: string;
            reason: string;
        };
        AlgorithmStatistics: {
            algorithm: string;
            tasks: number;
            unfinished: number;
            completed: number;
            abandoned: number;
            cancelled: number;
            failure_share: null | number;
            p50_ms: null | number;
            p95_ms: null | number;
            answered_p50_ms: null | number;
            answered_p95_ms: null | number;
        };
        AnnotationTask: {
            task_id: string;
            state: string;
            since: string;
            user_id: null | string;
            user_name: null | string;
            assignee: null | string;
            assignee_name: null | string;
            submitted_at: null | string;
            submitted_by: null | string;
            submitted_by_name: null | string;
            annotating_s: number;
            reviewing_s: number;
            since_time_unknown: boolean;
        };
        AnnotationTaskDetails: {
            project_id: string;
            project_name: null | string;
            task: components["schemas"]["AnnotationTask"];
            history: components["schemas"]["TaskChange"][];
            submissions: components["schemas"]["TaskSubmission"][];
            people: components["schemas"]["TaskPersonTime"][];
        };
        AnnotationTaskList: {
            project_id: string;
            project_name: null | string;
            tasks: components["schemas"]["AnnotationTask"][];
            next_cursor: null | string;
        };
        ArchivedProject: {
            project_id: string;
            project_name: null | string;
        };
        ArchivedProjects: {
            projects: components["schemas"]["ArchivedProject"][];
            next_cursor: null | string;
        };
        AttentionItem: {
            kind: string;
            text: string;
            definition: string;
            evidence: {
                [key: string]: number;
            };
            project_id?: null | string;
            project_name?: null | string;
            user_id?: null | string;
            user_name?: null | string;
            tool?: null | string;
            measure?: null | string;
            question?: null | string;
            since: string;
            task_ids: string[];
            error_message?: null | string;
        };
        AttentionList: {
            as_of: string;
            items: components["schemas"]["AttentionItem"][];
            more: number;
            projects: number;
            people: number;
            checks_paused: boolean;
            is_complete: boolean;
            incomplete_reasons: components["schemas"]["IncompleteReason"][];
            tasks_complete_from?: null | string;
            tasks_complete_to?: null | string;
            data_until?: null | string;
        };
        Bottleneck: {
            kind: string;
            summary: string;
            evidence: string[];
            change: string;
            setting?: null | string;
            value?: null | string;
            process?: null | string;
        };
        BucketStatistics: {
            start: string;
            end: string;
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
        CacheStatistics: {
            entries: number;
            bytes: number;
            hits: number;
            misses: number;
            evicted: number;
        };
        Cause: "ingest_down" | "server_down" | "topic_missing" | "processors_down" | "partition_stopped" | "paused" | "server_failing" | "consumer_failing" | "role_missing" | "open_transaction" | "backlog_full" | "records_lost" | "dead_letter_flood" | "traffic_rule" | "engine_down" | "alerts_undelivered" | "schedule_failing" | "connector" | "under_replicated" | "batches_waiting" | "retention" | "other" | "disk_unknown" | "dead_letters" | "source_rejected";
        ClassConfusion: {
            class: string;
            other_class: string;
            tasks: number;
        };
        ClassCount: {
            class: string;
            count: number;
            share: number;
        };
        ClosedMonth: {
            month: string;
            closed_at: string;
            total: number;
        };
        ColumnReport: {
            column: null | string;
            read_as: null | string;
            example: null | string;
            how: string;
        };
        ConnectorCheck: {
            account: components["schemas"]["ToolAccount"];
            projects: components["schemas"]["ToolProject"][];
            warnings: components["schemas"]["ImportWarning"][];
            connector: null | components["schemas"]["ConnectorStatus"];
        };
        ConnectorCounts: {
            projects: number;
            tasks: number;
            to_do: number;
            events: number;
            rejected: number;
            requests: number;
        };
        ConnectorError: {
            code: string;
            detail: string;
        };
        ConnectorList: {
            connectors: components["schemas"]["ConnectorStatus"][];
        };
        ConnectorRequest: {
            kind?: null | string;
            url?: null | string;
            token?: null | string;
            projects?: null | number[];
            organization?: null | string;
            interval_s?: null | number;
        };
        ConnectorStatus: {
            name: string;
            tenant: string;
            kind: string;
            url: string;
            projects: number[];
            organization: null | string;
            interval_s: number;
            origin: string;
            state: string;
            is_sync_pending: boolean;
            is_behind: boolean;
            own_work_only: boolean;
            tool_version: null | string;
            progress: null | components["schemas"]["SyncProgress"];
            last_sync_at: null | string;
            next_sync_at: string;
            counts: components["schemas"]["ConnectorCounts"];
            warnings: components["schemas"]["ImportWarning"][];
            error: null | components["schemas"]["ConnectorError"];
        };
        ConsensusRow: {
            question: string;
            project_id: string;
            task_id: string;
            consensus: string;
            labels: number;
            share: number;
            is_tied: boolean;
            agreement: null | number;
            certainty: null | number;
            dawid_skene: null | string;
            dawid_skene_probability: null | number;
            gold: null | string;
        };
        ConsumerStatus: {
            consumer: string;
            state: string;
            partitions: null | number;
            rate_per_s: null | number;
            lag: null | number;
            error: null | string;
        };
        CostTrend: {
            against: string;
            roles: string;
            metric: string;
            unit: string;
            before: number;
            now: number;
            change: number;
            summary: string;
        };
        CountedRows: {
            counted: number;
            refusals: components["schemas"]["ImportRejection"][];
        };
        DeadLetterExample: {
            consumer: string;
            topic: string;
            topic_id: string;
            partition: number;
            offset: number;
        };
        DeadLetterGroup: {
            fingerprint: string;
            consumer: string;
            reason: string;
            kind: string;
            stage: string;
            count: number;
            tenants: number;
            first: string;
            last: string;
            example: components["schemas"]["DeadLetterExample"];
            tenant?: null | string;
        };
        DeadLetterGroups: {
            groups: components["schemas"]["DeadLetterGroup"][];
            more: boolean;
            total: number;
        };
        DeadLetterHeader: {
            name: string;
            value: null | string;
        };
        DeadLetterOutcome: {
            consumer: string;
            topic: string;
            topic_id: string;
            partition: number;
            offset: number;
            outcome: string;
            detail: null | string;
        };
        DeadLetterOutcomes: {
            dry_run: boolean;
            outcomes: components["schemas"]["DeadLetterOutcome"][];
            next_cursor: null | string;
        };
        DeadLetterPage: {
            dead_letters: components["schemas"]["StoredDeadLetter"][];
            next_cursor: null | string;
        };
        DeadLetterPosition: {
            consumer: string;
            topic_id: string;
            partition: number;
            offset: number;
        };
        DeletedBaseline: {
            deleted: boolean;
        };
        Dismissal: {
            dismissed: number;
        };
        DraftOutcome: {
            state: components["schemas"]["ScheduleState"];
            reason: string;
            finding: null | components["schemas"]["AlertFinding"];
            is_complete: boolean;
            from: string;
            charts: components["schemas"]["ScheduleGroupChart"][];
            firings: number;
            silences: components["schemas"]["Silence"][];
        };
        EarlierDay: {
            source: string;
            user_id: string;
            date: string;
            hours: number;
            objects: number;
            events: number;
        };
        EarlierList: {
            days: components["schemas"]["EarlierDay"][];
            is_truncated: boolean;
        };
        EarlierMonth: {
            month: string;
            total: number;
        };
        EarlierMonths: {
            months: components["schemas"]["EarlierMonth"][];
            is_truncated: boolean;
        };
        EarlierUndo: {
            state: string;
            events_removed: number;
        };
        EarlierUndoRequest: {
            source: null | string;
            from: null | string;
            to: null | string;
            user_id?: null | string;
            tz?: null | string;
        };
        EfficiencyGroup: {
            name: string;
            current: components["schemas"]["EfficiencyValues"];
            previous: null | components["schemas"]["EfficiencyValues"];
        };
        EfficiencyReport: {
            window: components["schemas"]["ReportWindow"];
            previous_window: null | components["schemas"]["ReportWindow"];
            current: components["schemas"]["EfficiencyValues"];
            previous: null | components["schemas"]["EfficiencyValues"];
            dates: string[];
            series: components["schemas"]["EfficiencyValues"][];
            groups: components["schemas"]["EfficiencyGroup"][];
            groups_omitted: number;
            earlier_work_at: null | string;
            definitions: string;
        };
        EfficiencyValues: {
            active_time_s?: null | number;
            annotations_completed: number;
            annotations_per_hour?: null | number;
            rework_rate?: null | number;
            first_pass_rate?: null | number;
            assist_rate?: null | number;
            assist_edit_rate?: null | number;
            fps_p50?: null | number;
            fps_p5?: null | number;
            load_p50_ms?: null | number;
            load_p95_ms?: null | number;
            save_p50_ms?: null | number;
            save_p95_ms?: null | number;
            frame_switch_p50_ms?: null | number;
            frame_switch_p95_ms?: null | number;
            errors: number;
            objects_from_model: number;
            objects_without_time: number;
            measured: components["schemas"]["TimePerObject"];
            assisted: components["schemas"]["TimePerObject"];
            manual: components["schemas"]["TimePerObject"];
        };
        EngineQueues: {
            jobs_waiting_here: null | {
                [key: string]: number;
            };
            rabbitmq: {
                [key: string]: number;
            };
        };
        EngineReportOfEngineQueues: {
            address: string;
            pending: number;
            state: null | components["schemas"]["EngineQueues"];
            error: null | string;
        };
        EngineReportOfEngineState: {
            address: string;
            pending: number;
            state: null | components["schemas"]["EngineState"];
            error: null | string;
        };
        EngineReportsOfEngineQueues: {
            engines: components["schemas"]["EngineReportOfEngineQueues"][];
        };
        EngineReportsOfEngineState: {
            engines: components["schemas"]["EngineReportOfEngineState"][];
        };
        EngineState: {
            algorithms: number;
            running: number;
            running_tasks: null | number;
            bytes_in_flight: number;
            cache: components["schemas"]["CacheStatistics"];
            shared_cache: components["schemas"]["SharedCacheCounts"];
            python: components["schemas"]["PythonState"];
            workers: components["schemas"]["WorkerCounts"];
            refused_files: components["schemas"]["AlgorithmFault"][];
        };
        EngineStatus: {
            address: string;
            source: string;
            state: string;
            weight: number;
            pending: number;
            responses: number;
            error: null | string;
        };
        EntryList: {
            entries: components["schemas"]["ImportEntry"][];
            is_truncated: boolean;
        };
        ErrorMessage: {
            message: string;
            count: number;
            last_at: string;
            tools: string[];
        };
        EventList: {
            window: components["schemas"]["ReportWindow"];
            events: components["schemas"]["SeenEvent"][];
            types: components["schemas"]["SeenEvent"][];
            has_more: boolean;
            is_complete: boolean;
            incomplete_reasons: components["schemas"]["IncompleteReason"][];
            types_incomplete_reasons: components["schemas"]["IncompleteReason"][];
        };
        EventRows: {
            name: null | string;
            type: null | string;
            window: components["schemas"]["ReportWindow"];
            rows: components["schemas"]["SingleEvent"][];
            next_cursor: null | string;
            user_names: {
                [key: string]: string;
            };
            project_names: {
                [key: string]: string;
            };
            missing_fields: string[];
            hidden_fields: string[];
            is_complete: boolean;
            incomplete_reasons: components["schemas"]["IncompleteReason"][];
        };
        EventSeries: {
            name: null | string;
            type: null | string;
            window: components["schemas"]["ReportWindow"];
            buckets: string[];
            rows: components["schemas"]["EventSeriesRow"][];
            user_names: {
                [key: string]: string;
            };
            project_names: {
                [key: string]: string;
            };
            missing_fields: string[];
            hidden_fields: string[];
            is_complete: boolean;
            incomplete_reasons: components["schemas"]["IncompleteReason"][];
        };
        EventSeriesRow: {
            start: null | string;
            end: null | string;
            group: {
                [key: string]: string;
            };
            is_other: boolean;
            count: number;
            missing: null | number;
            non_numeric: null | number;
            sum: null | number;
            min: null | number;
            max: null | number;
            mean: null | number;
            p50: null | number;
            p95: null | number;
            p99: null | number;
            distinct_count: null | number;
            share: null | number;
        };
        EventTrail: {
            event_id: null | string;
            state: string;
            topic: null | string;
            partition: null | number;
            offset: null | number;
            steps: components["schemas"]["TrailStep"][];
            dead_letters: components["schemas"]["DeadLetterPosition"][];
        };
        Finding: {
            host: string;
            finding: string;
            fix: string;
            cause: components["schemas"]["Cause"];
            subject: string;
            processor?: null | string;
        };
        FindingKind: "value" | "share" | "silence" | "unlisted";
        Forecast: {
            code: string;
            finish_p10?: null | string;
            finish_p50?: null | string;
            finish_p90?: null | string;
            on_time_chance?: null | number;
        };
        FutureDay: {
            date: string;
            done_p10: number;
            done_p50: number;
            done_p90: number;
        };
        Grant: {
            id: string;
            state: string;
            name: string;
            user_id: null | string;
            person_id: null | string;
            project_ids: string[];
            made_by: string;
            made_at: string;
            expires_at: null | string;
            last_used_at: null | string;
        };
        GrantList: {
            grants: components["schemas"]["Grant"][];
        };
        Headroom: {
            factor: number;
            resource: string;
            use: number;
            events_per_s: number;
        };
        HelpEvidence: {
            measure: string;
            value: number;
            baseline: number;
            tasks: number;
        };
        HistoryStep: {
            at: string;
            postgres_per_s: null | number;
            influxdb_per_s: null | number;
            postgres_waiting: null | number;
            influxdb_waiting: null | number;
            failures: number;
            dead_letters: number;
        };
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
            time_zone: null | string;
            has_statements: boolean;
        };
        ImportChanges: {
            new_rows: number;
            unchanged_rows: number;
            changed_rows: number;
            missing_rows: number;
            missing_events: null | number;
            replaces: components["schemas"]["ListedImport"][];
            rows: components["schemas"]["RowChange"][];
            conflicts: string[];
        };
        ImportChoice: {
            label: string;
            parameters: {
                [key: string]: string;
            };
            hours?: null | number;
        };
        ImportEntry: {
            id: string;
            import_id: string;
            source: string;
            file: null | string;
            where: string;
            reason: null | string;
            user_id: string;
            project_id: string;
            date: string;
            hours: number;
            objects: number;
            starts_at: string;
            has_times: boolean;
        };
        ImportList: {
            imports: components["schemas"]["ListedImport"][];
            next_cursor: null | string;
        };
        ImportQuestion: {
            code: string;
            parameter: null | string;
            detail: string;
            choices: components["schemas"]["ImportChoice"][];
        };
        ImportRejection: {
            where: string;
            reason: string;
            detail: string;
        };
        ImportReport: {
            status: string;
            message: string;
            source: string;
            accepted: number;
            already_known: null | number;
            refused: number;
            refusals: components["schemas"]["ImportRejection"][];
            ignored: {
                [key: string]: number;
            };
            names: number;
            columns: null | components["schemas"]["ColumnReport"][];
            format: null | string;
            warnings: components["schemas"]["ImportWarning"][];
            totals: components["schemas"]["PersonTotal"][];
            header: null | string[];
            sample: null | string[][];
            encoding: null | string;
            reconciliation: components["schemas"]["Reconciliation"];
            import_id?: null | string;
            question?: null | components["schemas"]["ImportQuestion"];
            changes?: null | components["schemas"]["ImportChanges"];
            labels?: null | components["schemas"]["LabelCounts"];
            suggested_mapping?: null | {
                [key: string]: string;
            };
            suggested_totals?: null | components["schemas"]["SuggestedTotals"];
            doubts?: null | components["schemas"]["MappingDoubt"][];
            remembered_settings?: null | {
                [key: string]: string;
            };
        };
        ImportWarning: {
            reason: string;
            detail: string;
        };
        Incident: {
            id: number;
            kind: string;
            topic: string;
            partition: number;
            is_event_topic: boolean;
            from_offset: number;
            to_offset: number;
            lost_after: null | string;
            detected_at: string;
            stops_partition: boolean;
            acknowledged_at: null | string;
            acknowledged_by: null | string;
        };
        IncidentList: {
            incidents: components["schemas"]["Incident"][];
        };
        IncompleteReason: {
            code: string;
            detail: string;
            count?: null | number;
            total?: null | number;
            is_minor?: null | boolean;
        };
        InstanceList: {
            instances: null | components["schemas"]["InstanceStatus"][];
            strategy: string;
            engines: components["schemas"]["EngineStatus"][];
        };
        InstanceStatus: {
            name: string;
            roles: string[];
            version: string;
            address: null | string;
            weight: number;
            is_live: boolean;
            started_at: string;
            seen_at: string;
        };
        Invitation: {
            grant: components["schemas"]["Grant"];
            secret: string;
        };
        JobAccepted: {
            task_id: string;
            request_id: string;
            status: string;
            location: string;
        };
        JobCounts: {
            tasks: number;
            unfinished: number;
            completed: number;
            abandoned: number;
            cancelled: number;
        };
        JobDetails: {
            task_id: string;
            request_id: string;
            status: string;
            algorithm: string;
            priority: string;
            attempts: number;
            submitted_at: string;
            finished_at: null | string;
            transitions: components["schemas"]["JobTransition"][];
            result: null | components["schemas"]["JsonElement"];
            error: null | components["schemas"]["JobError"];
            metadata: null | components["schemas"]["JsonElement"];
        };
        JobError: {
            code: string;
            message: string;
            path: string;
        };
        JobPage: {
            tasks: components["schemas"]["JobSummary"][];
            next_cursor: null | string;
        };
        JobStatistics: {
            within_s: number;
            algorithms: components["schemas"]["AlgorithmStatistics"][];
            total: components["schemas"]["JobCounts"];
        };
        JobSummary: {
            tenant: string;
            task_id: string;
            algorithm: string;
            priority: string;
            status: string;
            attempts: number;
            submitted_at: string;
            finished_at: null | string;
            age_s: number;
            error_code: null | string;
        };
        JobTransition: {
            sequence: number;
            status: string;
            at: string;
        };
        JsonElement: unknown;
        JsonObject: Record<string, never>;
        KnownProject: {
            project_id: string;
            project_name: null | string;
            users: number;
            last_activity: null | string;
            last_activity_time_unknown: boolean;
            archived: boolean;
        };
        KnownProjects: {
            projects: components["schemas"]["KnownProject"][];
            next_cursor: null | string;
        };
        KnownUser: {
            user_id: string;
            user_name: null | string;
            projects: number;
            last_activity: null | string;
            last_activity_time_unknown: boolean;
            archived: boolean;
        };
        KnownUsers: {
            users: components["schemas"]["KnownUser"][];
            next_cursor: null | string;
        };
        LabelCounts: {
            accepted: number;
            already_known: null | number;
            rejected: number;
            erased: number;
            in_file?: null | number;
            left_out: components["schemas"]["LeftOutLabels"][];
        };
        LabelScore: {
            value: number;
            low: number;
            high: number;
            tasks: number;
            has_enough_data: boolean;
        };
        LabelSettings: {
            linked_project_ids?: null | string[];
            imported_gold_confirmed?: null | boolean;
            scales?: null | {
                [key: string]: string;
            };
        };
        LabelSource: {
            source: string;
            is_on: boolean;
            has_connector: boolean;
        };
        LabelSourceList: {
            sources: components["schemas"]["LabelSource"][];
        };
        LabeledProject: {
            project_id: string;
            project_name: null | string;
        };
        LeftOutLabels: {
            reason: string;
            detail: string;
            labels: number;
            where: string;
            needs_attention: boolean;
        };
        LeftOutWork: {
            reason: string;
            detail: string;
            rows: number;
            partial_rows: number;
            hours: number;
            objects: number;
            where: string;
            needs_attention: boolean;
        };
        ListedImport: {
            id: string;
            file: null | string;
            source: string;
            format: null | string;
            imported_at: string;
            sender: null | string;
            reason: null | string;
            state: string;
            undone_at: null | string;
            undo_error: null | string;
            events_removed: null | number;
            events_kept: null | number;
            replaced_by: null | string;
            rejected_rows: number;
            user_id?: null | string;
            user_name?: null | string;
            date?: null | string;
            totals: components["schemas"]["UploadTotals"];
            uncounted?: null | components["schemas"]["UncountedItem"][];
        };
        ListedRate: {
            user_id: null | string;
            user_name: null | string;
            project_id: null | string;
            project_name: null | string;
            start_date: string;
            unit: string;
            amount: null | number;
            merged_into: null | string;
            has_work: boolean;
        };
        MappingDoubt: {
            reason: string;
            detail: string;
            parameter?: null | string;
        };
        MergeRequest: {
            into: string;
        };
        MergeSuggestion: {
            person: components["schemas"]["PersonProfile"];
            into: components["schemas"]["PersonProfile"];
        };
        MergeSuggestions: {
            suggestions: components["schemas"]["MergeSuggestion"][];
            is_truncated: boolean;
        };
        MergedId: {
            user_id: string;
            user_name: null | string;
            merged_into: null | string;
        };
        MetricChange: {
            metric: string;
            tenant: string;
            user_id: null | string;
            live: null | number;
            replay: null | number;
            user_name?: null | string;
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
        MetricDiff: {
            metric: string;
            rows: number;
            live: null | number;
            replay: null | number;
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
        NameRow: {
            kind: string;
            id: string;
            name: null | string;
        };
        NamesSet: {
            set: number;
            removed: number;
            left_out: number;
        };
        NewClient: {
            name: string;
            project_ids: string[];
        };
        NewEntry: {
            user_id: null | string;
            project_id: null | string;
            date: null | string;
            hours: null | number;
            reason: null | string;
            objects?: null | number;
            time_zone?: null | string;
            replaces?: null | string;
            resolves?: null | string;
            id?: null | string;
            people?: null | components["schemas"]["PersonHours"][];
        };
        NewRate: {
            amount: null | number;
            unit?: string;
        };
        NotComparedCount: {
            question: string;
            count: number;
            answers: number;
            reason: string;
            detail: string;
        };
        Notifications: {
            is_set_up: boolean;
            is_failing: boolean;
            includes_users: boolean;
        };
        Objective: {
            name: string;
            description: string;
            target: number;
            actual: null | number;
            holds?: null | boolean;
        };
        OpenDeadLetters: {
            consumer: string;
            reason: string;
            count: number;
        };
        OpenTask: {
            project_id: string;
            project_name: null | string;
            task_id: string;
            state: string;
            since: string;
            returned_at: null | string;
            returned_by: null | string;
            returned_by_name: null | string;
            comment: null | string;
            since_time_unknown: boolean;
        };
        OpenTaskList: {
            user_id: string;
            returned: number;
            in_work: number;
            to_do: number;
            tasks: components["schemas"]["OpenTask"][];
        };
        Pace: {
            per_day: number;
            needed_per_day: null | number;
            working_days: number;
            weekdays: string[];
        };
        PastDay: {
            date: string;
            done: number;
        };
        PayChange: {
            user_id: null | string;
            user_name: null | string;
            user_label: null | string;
            project_id: string;
            project_name: null | string;
            corrects_month: string;
            cause: string;
            unit: string;
            quantity: number;
            previous_rate: null | number;
            rate: null | number;
            amount: number;
            days: null | components["schemas"]["PayDay"][];
        };
        PayCurrency: {
            currency: string;
        };
        PayDay: {
            date: string;
            quantity: number;
        };
        PayEffect: {
            currency: null | string;
            currency_decimals: number;
            total: number;
            adjustments: components["schemas"]["StatementLine"][];
            changes: components["schemas"]["PayChange"][];
        };
        PayMonths: {
            closed: components["schemas"]["ClosedMonth"][];
            next_month: null | string;
        };
        PeopleSummary: {
            project_id: null | string;
            window: components["schemas"]["ReportWindow"];
            previous_window: null | components["schemas"]["ReportWindow"];
            dates: string[];
            total: components["schemas"]["Workload"];
            previous_total: null | components["schemas"]["Workload"];
            people: components["schemas"]["PersonComparison"][];
            tasks_complete_from: null | string;
            tasks_complete_to: null | string;
            definitions: string;
        };
        PersonComparison: {
            user_id: string;
            user_name: null | string;
            current: components["schemas"]["Workload"];
            previous: null | components["schemas"]["Workload"];
            active_time_by_date_s: number[];
            archived: boolean;
        };
        PersonHours: {
            user_id: null | string;
            hours: null | number;
            objects?: null | number;
        };
        PersonProfile: {
            user_id: string;
            user_name: null | string;
            team: null | string;
            archived: boolean;
            merged_ids: components["schemas"]["MergedId"][];
        };
        PersonProfiles: {
            people: components["schemas"]["PersonProfile"][];
            next_cursor: null | string;
        };
        PersonQuality: {
            user_id: string;
            labels: number;
            first_label_at: string;
            last_label_at: string;
            agreement: null | components["schemas"]["LabelScore"];
            accuracy: null | components["schemas"]["LabelScore"];
            needs_help: null | components["schemas"]["HelpEvidence"];
            user_name?: null | string;
            time_per_task_s?: null | number;
        };
        PersonTotal: {
            user_id: null | string;
            name: null | string;
            events: number;
            hours: number;
            objects: number;
            tasks: number;
            new: null | components["schemas"]["WorkTotal"];
        };
        PipelineHistory: {
            step_s: number;
            steps: components["schemas"]["HistoryStep"][];
        };
        PipelineOverview: {
            at: string;
            state: string;
            events_waiting: null | number;
            waiting_since: null | string;
            problems: components["schemas"]["PipelineProblem"][];
            are_all_checked: boolean;
            accepted_per_s: null | number;
            requests_topic: string;
            topics: components["schemas"]["TopicStatus"][];
            consumers: components["schemas"]["ConsumerStatus"][];
            stores: components["schemas"]["StoreStatus"][];
            processors: null | components["schemas"]["ProcessorStatus"][];
            dead_letters: null | components["schemas"]["OpenDeadLetters"][];
            rabbitmq: null | components["schemas"]["RabbitMqLoad"];
        };
        PipelineProblem: {
            cause: components["schemas"]["Cause"];
            subject: string;
            is_critical: boolean;
            fix: string;
            page: null | string;
            findings: components["schemas"]["Finding"][];
        };
        Plan: {
            total_tasks?: null | number;
            due_date?: null | string;
            done_when?: null | string;
            total_objects?: null | number;
        };
        ProcessorStatus: {
            name: string;
            is_live: boolean;
            version: string;
            roles: string[];
            started_at: string;
            seen_at: string;
        };
        ProfileChange: {
            user_name?: null | string;
            team?: null | string;
            archived?: null | boolean;
        };
        ProjectAgreement: {
            projects: components["schemas"]["LabeledProject"][];
            has_labels: boolean;
            is_current: boolean;
            computed_at?: null | string;
            error?: null | string;
            imported_gold_labels: number;
            imported_gold_confirmed: boolean;
            questions: components["schemas"]["QuestionAgreement"][];
            not_compared: components["schemas"]["NotComparedCount"][];
        };
        ProjectCounts: {
            late: number;
            at_risk: number;
            unknown: number;
            on_track: number;
            no_deadline: number;
            finished: number;
        };
        ProjectForecast: {
            today: string;
            project: components["schemas"]["ProjectProgress"];
            history: components["schemas"]["PastDay"][];
            projection: components["schemas"]["FutureDay"][];
            tasks_complete_from: null | string;
            tasks_complete_to: null | string;
            is_complete: boolean;
            incomplete_reasons: components["schemas"]["IncompleteReason"][];
        };
        ProjectOfUser: {
            project_id: string;
            total_annotations: number;
            total_time: number;
            avg_annotation_time: number;
            last_activity: string;
            project_name?: null | string;
        };
        ProjectOverview: {
            today: string;
            counts: components["schemas"]["ProjectCounts"];
            projects: components["schemas"]["ProjectProgress"][];
            tasks_complete_from: null | string;
            tasks_complete_to: null | string;
            is_complete: boolean;
            incomplete_reasons: components["schemas"]["IncompleteReason"][];
        };
        ProjectProgress: {
            project_id: string;
            project_name: null | string;
            status: string;
            plan: components["schemas"]["Plan"];
            unit: string;
            done_when: string;
            known_tasks: number;
            total: null | number;
            done: number;
            left: null | number;
            waiting_for_review: null | number;
            pace: null | components["schemas"]["Pace"];
            forecast: components["schemas"]["Forecast"];
            work?: null | components["schemas"]["ProjectWork"];
            data_until?: null | string;
        };
        ProjectThroughput: {
            project_id: string;
            project_name: null | string;
            window: components["schemas"]["ReportWindow"];
            series: components["schemas"]["ThroughputBucket"][];
            tasks_complete_from: null | string;
            tasks_complete_to: null | string;
        };
        ProjectWork: {
            annotations_completed: number;
            active_time_s: null | number;
            annotations_per_hour: null | number;
            payable_hours?: null | number;
        };
        PythonState: {
            status: components["schemas"]["PythonStatus"];
            reason: string;
            interpreter?: null | string;
            process?: null | number;
            version?: null | string;
            libraries?: null | {
                [key: string]: string;
            };
            isolation?: null | {
                [key: string]: string;
            };
            restarts: number;
        };
        PythonStatus: "off" | "starting" | "ready" | "restarting" | "unavailable";
        QualityBucket: {
            start: string;
            end: string;
            received: number;
            late_share?: null | number;
            skewed: number;
            delivery_p95_ms?: null | number;
            outliers: number;
            duplicates?: null | number;
            dead_letters?: null | {
                [key: string]: number;
            };
            sessions: number;
            sessions_with_performance: number;
            coverage?: null | number;
            rejected?: null | {
                [key: string]: number;
            };
            refused_batches?: null | {
                [key: string]: number;
            };
            client_dropped?: null | number;
            read_otherwise: {
                [key: string]: number;
            };
        };
        QualityResponse: {
            project_id: null | string;
            window: components["schemas"]["ReportWindow"];
            notes: string[];
            definitions: string;
            user_id?: null | string;
            unknown_words: components["schemas"]["UnknownWord"][];
            series?: null | components["schemas"]["QualityBucket"][];
            received: number;
            late_share?: null | number;
            skewed: number;
            delivery_p95_ms?: null | number;
            outliers: number;
            duplicates?: null | number;
            dead_letters?: null | {
                [key: string]: number;
            };
            sessions: number;
            sessions_with_performance: number;
            coverage?: null | number;
            rejected?: null | {
                [key: string]: number;
            };
            refused_batches?: null | {
                [key: string]: number;
            };
            client_dropped?: null | number;
            read_otherwise: {
                [key: string]: number;
            };
        };
        QuestionAgreement: {
            question: string;
            kind: string;
            scale?: null | string;
            is_scale_detected: boolean;
            has_numbers: boolean;
            scale_note?: null | string;
            verdict: string;
            labels: number;
            tasks_labeled: number;
            tasks_compared: number;
            tasks_disputed: number;
            tasks_with_gold: number;
            agreement: null | number;
            tasks_non_empty?: null | number;
            agreement_non_empty?: null | number;
            alpha: null | number;
            alpha_low: null | number;
            alpha_high: null | number;
            alpha_reason: null | string;
            consensus_accuracy: null | components["schemas"]["LabelScore"];
            dawid_skene_accuracy: null | components["schemas"]["LabelScore"];
            model_agreement: null | components["schemas"]["LabelScore"];
            model_accuracy: null | components["schemas"]["LabelScore"];
            classes: components["schemas"]["ClassCount"][];
            confusions: components["schemas"]["ClassConfusion"][];
            people: components["schemas"]["PersonQuality"][];
            review: components["schemas"]["ReviewTask"][];
        };
        RabbitMqLoad: {
            rate_per_s: null | number;
            retries: number;
            waiting: number;
        };
        RateList: {
            currency: null | string;
            currency_decimals: number;
            is_currency_fixed: boolean;
            time_zone: string;
            next_month: null | string;
            rates: components["schemas"]["ListedRate"][];
        };
        Reconciliation: {
            in_file: components["schemas"]["WorkAmount"];
            counted: components["schemas"]["WorkAmount"];
            people: number;
            left_out: components["schemas"]["LeftOutWork"][];
        };
        RedeemedKey: {
            key: string;
        };
        Redemption: {
            secret: string;
        };
        Rejection: {
            is_request: boolean;
            reason: string;
            field: null | string;
            count: number;
            last_at: string;
        };
        RejectionList: {
            minutes: number;
            rejections: components["schemas"]["Rejection"][];
        };
        Repair: {
            transform: string;
            from: string;
            to: string;
            tenant: null | string;
            checked: number;
            changed: number;
            version: null | string;
        };
        RepairDiff: {
            changed: number;
            dropped: number;
            arrived_later: number;
            in_earlier_tasks: number;
            fields: components["schemas"]["RepairedField"][];
            examples: components["schemas"]["RepairExample"][];
            closed_months: components["schemas"]["RepairedMonth"][];
        };
        RepairExample: {
            field: null | string;
            event_id: string;
            event_type: string;
            timestamp: string;
            before: null | string;
            after: null | string;
        };
        RepairedField: {
            field: null | string;
            tenant: string;
            project_id: string;
            new_project_id: null | string;
            events: number;
        };
        RepairedMonth: {
            tenant: string;
            month: string;
            events: number;
        };
        ReplayList: {
            replays: components["schemas"]["ReplayResponse"][];
        };
        ReplayResponse: {
            name: string;
            revision: string;
            state: string;
            error: null | string;
            from: null | string;
            to: null | string;
            rate: null | number;
            longest_duration_s: null | number;
            passed: number;
            left: number;
            is_near_live: boolean;
            per_s: null | number;
            left_s: null | number;
            requested_at: string;
            started_at: null | string;
            replaced_at: null | string;
            is_rolled_back: boolean;
            from_offsets: null | string;
            to_offsets: null | string;
            topics: null | string[];
            points: null | string;
            points_from: null | string;
            restated_from: null | string;
            repair: null | components["schemas"]["Repair"];
            notice?: null | string;
        };
        ReportWindow: {
            from: null | string;
            to: null | string;
        };
        ReviewTask: {
            project_id: string;
            task_id: string;
            labels: number;
            agreement: number;
            certainty: number;
            is_tied: boolean;
            choices: components["schemas"]["ClassCount"][];
        };
        RevisionDiff: {
            replay: string;
            tolerance: number;
            at_one_moment: boolean;
            apart: number;
            compared: number;
            only_live: number;
            only_replay: number;
            differing: number;
            metrics: components["schemas"]["MetricDiff"][];
            largest: components["schemas"]["RowDiff"][];
            restated_from?: null | string;
            changes: components["schemas"]["MetricChange"][];
            differing_tasks: number;
            pending_tasks: number;
            repair?: null | components["schemas"]["RepairDiff"];
        };
        RowChange: {
            change: string;
            where: string;
            user_id: string;
            project_id: string;
            date: string;
            hours: null | number;
            objects: null | number;
            hours_before: null | number;
            objects_before: null | number;
            hours_if_kept: null | number;
            objects_if_kept: null | number;
        };
        RowDiff: {
            metric: string;
            tenant: string;
            user_id: string;
            project_id: string;
            bucket: string;
            event_type: string;
            tool: string;
            annotation_type: string;
            live: null | number;
            replay: null | number;
        };
        SavedBaseline: {
            saved_at: string;
        };
        ScheduleChart: {
            times: string[];
            values: (null | number)[];
            anomalies: string[];
            low: null | number;
            high: null | number;
            dates?: null | string[];
        };
        ScheduleDetails: {
            charts: components["schemas"]["ScheduleGroupChart"][];
            history: components["schemas"]["StateChange"][];
        };
        ScheduleGroup: {
            project_id: null | string;
            user_id: null | string;
            group: null | string;
            state: components["schemas"]["ScheduleState"];
            reason: string;
            finding: null | components["schemas"]["AlertFinding"];
        };
        ScheduleGroupChart: {
            group: components["schemas"]["ScheduleGroup"];
            chart: components["schemas"]["ScheduleChart"];
        };
        ScheduleListResponse: {
            schedules: components["schemas"]["ScheduleResponse"][];
            notifications: components["schemas"]["Notifications"];
        };
        ScheduleResponse: {
            name: string;
            title: null | string;
            source: string;
            algorithm: null | string;
            metric: string;
            bucket: null | string;
            state: components["schemas"]["ScheduleState"];
            reason: string;
            finding: null | components["schemas"]["AlertFinding"];
            state_since: string;
            last_run_at: null | string;
            next_run_at: null | string;
            is_running: boolean;
            groups: components["schemas"]["ScheduleGroup"][];
            definition: null | components["schemas"]["JsonObject"];
            outline: null | components["schemas"]["JsonObject"];
        };
        ScheduleState: "new" | "no_data" | "ok" | "firing" | "failing";
        SeenEvent: {
            name: string;
            count: number;
            fields: components["schemas"]["SeenField"][];
            has_more_fields: boolean;
            has_hidden_texts: boolean;
            hidden_fields: string[];
            needs_replay: boolean;
        };
        SeenField: {
            name: string;
            kind: string;
            count: number;
        };
        SenderDismissal: {
            all?: boolean;
            project_id?: null | string;
            user_id?: null | string;
            group?: null | string;
        };
        SharedCacheCounts: {
            hits: number;
            misses: number;
        };
        Silence: {
            subject: components["schemas"]["Subject"];
            from: string;
            to: null | string;
        };
        SingleEvent: {
            timestamp: string;
            event_type: string;
            user_id: string;
            project_id: string;
            tool: null | string;
            version: null | string;
            task_id: null | string;
            session_id: null | string;
            event_id: string;
            data: components["schemas"]["JsonElement"];
        };
        SpaceForecast: {
            kind: string;
            server: string;
            address: null | string;
            runs_out_at: null | string;
            is_urgent: boolean;
            summary: string;
        };
        SpecialDays: {
            from: string;
            to: string;
            is_working?: boolean;
            name?: null | string;
        };
        StateChange: {
            at: string;
            state: components["schemas"]["ScheduleState"];
            reason: string;
            finding: null | components["schemas"]["AlertFinding"];
        };
        Statement: {
            month: string;
            from: string;
            to: string;
            time_zone: string;
            currency: null | string;
            currency_decimals: number;
            closed_at: null | string;
            total: number;
            people: components["schemas"]["StatementPerson"][];
            lines: components["schemas"]["StatementLine"][];
            unpriced: components["schemas"]["StatementLine"][];
            unpaid: components["schemas"]["StatementLine"][];
            incomplete_reasons: components["schemas"]["IncompleteReason"][];
            changes: components["schemas"]["PayChange"][];
            is_before_first_closing: boolean;
            unmatched_rates: components["schemas"]["ListedRate"][];
            restore?: null | components["schemas"]["StatementRestore"];
            doubts: components["schemas"]["StatementDoubt"][];
        };
        StatementDoubt: {
            reason: string;
            user_id: string;
            user_name: null | string;
            project_id: string;
            import_id: null | string;
            file: null | string;
            where: string;
            rows: number;
            date: string;
            hours: number;
            detail: string;
        };
        StatementLine: {
            user_id: null | string;
            user_name: null | string;
            project_id: string;
            project_name: null | string;
            corrects_month: null | string;
            unit: string;
            quantity: number;
            seconds: null | number;
            rate: null | number;
            amount: number;
            rate_unit: null | string;
            unpaid_reason: null | string;
            user_label: null | string;
            first_day: null | string;
            last_day: null | string;
        };
        StatementPerson: {
            user_id: null | string;
            user_name: null | string;
            adjustments: number;
            total: number;
            is_negative: boolean;
            user_label: null | string;
            hours: null | number;
        };
        StatementRestore: {
            restored_at: string;
            discarded_total: null | number;
        };
        StoreStatus: {
            store: string;
            is_available: boolean;
            latency_ms: null | number;
            breaker: null | string;
            rate_per_s: null | number;
            lag: null | number;
            error: null | string;
        };
        StoredDeadLetter: {
            consumer: string;
            topic: string;
            topic_id: string;
            partition: number;
            offset: number;
            tenant: string;
            stage: string;
            kind: string;
            reason: string;
            message: string;
            fingerprint: string;
            attempts: number;
            algorithm: null | string;
            algorithm_version: null | string;
            logged_at: string;
            failed_first: string;
            failed_last: string;
            published_at: null | string;
            closed_at: null | string;
            key: null | string;
            headers: components["schemas"]["DeadLetterHeader"][];
            value: null | string;
            value_bytes: null | number;
            truncated: boolean;
            discarded: boolean;
            unreadable?: null | string;
            event_text?: null | string;
            value_text?: null | string;
        };
        StoredTrafficRule: {
            id: number;
            kind: string;
            in_force: boolean;
            consumer: null | string;
            topic: null | string;
            partition: null | number;
            tenant: null | string;
            user_id: null | string;
            project_id: null | string;
            type?: null | string;
            tool: null | string;
            keep: null | number;
            events: null | number;
            reason: null | string;
            made_by: string;
            made_at: string;
            expires_at: string;
            ended_at: null | string;
            ended_by: null | string;
        };
        Subject: {
            project_id: null | string;
            user_id: null | string;
            group: null | string;
        };
        SuggestedTotals: {
            rows: number;
            hours: number;
            objects: number;
            people: number;
            labels: number;
            rejected: number;
            labels_left_out: number;
        };
        SyncProgress: {
            phase: string;
            done: number;
            total: number;
            unit: string;
        };
        TailEntry: {
            state: string;
            topic: string;
            topic_id: string;
            partition: number;
            offset: number;
            logged_at: string;
            event_id?: null | string;
            event_type?: null | string;
            user_id?: null | string;
            project_id?: null | string;
            name?: null | string;
            timestamp?: null | string;
            occurred_at?: null | string;
            counted_duration_ms?: null | number;
            data?: null | Record<string, never>;
            data_truncated: boolean;
            reason?: null | string;
            message?: null | string;
        };
        TailPage: {
            entries: components["schemas"]["TailEntry"][];
            next_cursor: string;
            more: boolean;
            skipped: boolean;
        };
        TaskChange: {
            at: string;
            state: string;
            user_id: null | string;
            user_name: null | string;
            time_unknown: boolean;
        };
        TaskPersonTime: {
            user_id: string;
            user_name: null | string;
            annotating_s: number;
            reviewing_s: number;
        };
        TaskSubmission: {
            at: string;
            user_id: null | string;
            user_name: null | string;
            verdict: null | string;
            judged_at: null | string;
            judged_by: null | string;
            judged_by_name: null | string;
            submission_id: null | string;
            comment: null | string;
            time_unknown: boolean;
            judged_time_unknown: boolean;
        };
        TasksLeft: {
            to_do: null | number;
            in_work: number;
            submitted: number;
            accepted: number;
            returned: number;
            skipped: number;
        };
        TeamCalendar: {
            time_zone: null | string;
            working_weekdays: null | string[];
            special_days: components["schemas"]["SpecialDays"][];
        };
        TeamNames: {
            teams: string[];
        };
        ThroughputBucket: {
            start: string;
            end: string;
            items: number;
            submitted: number;
            accepted: number;
            returned: number;
            skipped: number;
            verdicts: number;
            left: components["schemas"]["TasksLeft"];
            wait_p50_s?: null | number;
            wait_p90_s?: null | number;
        };
        TimePerObject: {
            count: number;
            p50_ms: null | number;
        };
        TimelineInterval: {
            kind: string;
            start: string;
            end: string;
            duration_s: number;
        };
        TimelinePart: {
            active_time_s: number;
            pause_time_s: number;
            pauses: number;
            intervals: components["schemas"]["TimelineInterval"][];
        };
        TimesheetPerson: {
            user_id: string;
            user_name: null | string;
            user_label: string;
            active_hours: number;
            tasks_submitted: number;
            tasks_accepted: number;
            tasks_fixed: number;
            tasks_returned: number;
            tasks_reviewed: number;
            annotations_completed: number;
            amount?: null | number;
            payable_hours: number;
        };
        TimesheetRow: {
            date: string;
            user_id: string;
            user_name: null | string;
            active_hours: number;
            tasks_submitted: number;
            tasks_skipped: number;
            tasks_accepted: number;
            tasks_fixed: number;
            tasks_returned: number;
            annotations_completed: number;
            tasks_reviewed: number;
            reviews_accepted: number;
            reviews_fixed: number;
            reviews_returned: number;
            review_hours: number;
            project_id: null | string;
            project_name: null | string;
            payable_hours: number;
        };
        TimesheetSummary: {
            project_id: null | string;
            window: components["schemas"]["ReportWindow"];
            pay_by: string;
            rate: null | number;
            is_complete: boolean;
            incomplete_reasons: components["schemas"]["IncompleteReason"][];
            events_not_accepted: null | number;
            uncounted: components["schemas"]["UncountedTotals"];
            duration_outliers: number;
            unpaid_duration_outliers: number;
            total: components["schemas"]["TimesheetTotals"];
            people: components["schemas"]["TimesheetPerson"][];
        };
        TimesheetTotals: {
            active_hours: number;
            tasks_submitted: number;
            tasks_accepted: number;
            tasks_fixed: number;
            tasks_returned: number;
            tasks_reviewed: number;
            annotations_completed: number;
            amount: null | number;
            payable_hours: number;
        };
        ToolAccount: {
            name: string;
            version: null | string;
            own_work_only: boolean;
        };
        ToolErrorList: {
            window: components["schemas"]["ReportWindow"];
            errors: number;
            messages: components["schemas"]["ErrorMessage"][];
            unlisted: number;
        };
        ToolProject: {
            id: string;
            name: null | string;
            tasks: null | number;
            to_do: null | number;
        };
        TopicStatus: {
            topic: string;
            partitions: null | number;
            rate_per_s: null | number;
            lag: null | number;
        };
        TrafficRuleList: {
            switches: components["schemas"]["StoredTrafficRule"][];
        };
        TrailStep: {
            at: string;
            step: string;
            detail: string;
        };
        TuningStep: {
            process: string;
            setting: string;
            from: number;
            to: number;
            outcome: string;
            before_per_s: number;
            after_per_s: null | number;
            at: string;
        };
        UncountedItem: {
            id: string;
            import_id: null | string;
            file: null | string;
            where: string;
            reason: string;
            detail: null | string;
            rows: number;
            user_id: null | string;
            project_id: null | string;
            date: null | string;
            hours: null | number;
            objects: null | number;
            can_count: boolean;
        };
        UncountedList: {
            uncounted: components["schemas"]["UncountedItem"][];
            is_truncated: boolean;
        };
        UncountedTotals: {
            rows: number;
            hours: number;
        };
        UnknownWord: {
            project_id: string;
            field: string;
            word: string;
            events: number;
        };
        UploadTotals: {
            rows: number;
            people: number;
            hours: number;
            objects: number;
            events: number;
            labels?: null | number;
        };
        UserStatistics: {
            user_id: string;
            known: boolean;
            projects_count: number;
            projects: components["schemas"]["ProjectOfUser"][];
            user_name?: null | string;
            window?: null | components["schemas"]["ReportWindow"];
            tasks_complete_from?: null | string;
            tasks_complete_to?: null | string;
            series?: null | components["schemas"]["BucketStatistics"][];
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
        UserSummary: {
            user_id: string;
            user_name: null | string;
            known: boolean;
            last_event_at: null | string;
            last_event_time_unknown: boolean;
            today: components["schemas"]["MetricValues"];
            this_week: components["schemas"]["MetricValues"];
            this_month: components["schemas"]["MetricValues"];
            window: components["schemas"]["ReportWindow"];
            current: components["schemas"]["MetricValues"];
            previous_window: null | components["schemas"]["ReportWindow"];
            previous: null | components["schemas"]["MetricValues"];
            tasks_complete_from: null | string;
            tasks_complete_to: null | string;
        };
        UserTimeline: {
            user_id: string;
            window: components["schemas"]["ReportWindow"];
            gap_s: number;
            active_time_s: number;
            pause_time_s: number;
            pauses: number;
            intervals: components["schemas"]["TimelineInterval"][];
            time_unknown_s: number;
            known_times: null | components["schemas"]["TimelinePart"];
        };
        UserTrail: {
            user_id: string;
            tenant: string;
            from: string;
            entries: components["schemas"]["UserTrailEntry"][];
            notes: string[];
            totals: components["schemas"]["UserTrailTotals"];
        };
        UserTrailEntry: {
            state: string;
            count: null | number;
            scope: string;
            from?: null | string;
            to?: null | string;
            detail: string;
            project_id?: null | string;
            project_name?: null | string;
        };
        UserTrailTotals: {
            stored: number;
            waiting: null | number;
            dropped: number;
            dead_lettered: number;
        };
        WorkAmount: {
            rows: number;
            hours: number;
            objects: number;
        };
        WorkTotal: {
            events: number;
            hours: number;
            objects: number;
            tasks: number;
        };
        WorkerCounts: {
            living: number;
            idle: number;
            waiting: number;
            retired: {
                [key: string]: number;
            };
        };
        Workload: {
            active_users: number;
            active_time_s: number;
            tasks_submitted: number;
            tasks_judged: number;
            tasks_returned: number;
            tasks_reviewed: number;
            annotations_completed: number;
            annotations_per_hour: null | number;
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
    GetEfficiency: {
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
                user_id?: string;
                project_id?: string;
                bucket?: string;
                group_by?: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["EfficiencyReport"];
                };
            };
        };
    };
    GetQuality: {
        parameters: {
            query?: {
                bucket?: string;
                project_id?: string;
                user_id?: string;
                from?: string;
                to?: string;
                days?: number;
                period?: string;
                tz?: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["QualityResponse"];
                };
            };
        };
    };
    GetUserSummary: {
        parameters: {
            query?: {
                project_id?: string;
                gap_s?: number;
                from?: string;
                to?: string;
                days?: number;
                period?: string;
                tz?: string;
            };
            path: {
                user_id: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["UserSummary"];
                };
            };
        };
    };
    GetUserTimeline: {
        parameters: {
            query?: {
                project_id?: string;
                gap_s?: number;
                from?: string;
                to?: string;
                days?: number;
                period?: string;
                tz?: string;
            };
            path: {
                user_id: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["UserTimeline"];
                };
            };
        };
    };
    GetPeopleSummary: {
        parameters: {
            query?: {
                from?: string;
                to?: string;
                days?: number;
                period?: string;
                tz?: string;
                project_id?: string;
                team?: string;
                compare?: string;
                bucket?: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["PeopleSummary"];
                };
            };
        };
    };
    GetTimesheet: {
        parameters: {
            query?: {
                from?: string;
                to?: string;
                days?: number;
                period?: string;
                tz?: string;
                bucket?: string;
                project_id?: string;
                team?: string;
                user_id?: string;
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
                    "application/json": components["schemas"]["TimesheetRow"][];
                    "text/csv": components["schemas"]["TimesheetRow"][];
                };
            };
        };
    };
    GetTimesheetSummary: {
        parameters: {
            query?: {
                from?: string;
                to?: string;
                days?: number;
                period?: string;
                tz?: string;
                project_id?: string;
                team?: string;
                user_id?: string;
                rate?: number;
                pay_by?: string;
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
                    "application/json": components["schemas"]["TimesheetSummary"];
                    "text/csv": components["schemas"]["TimesheetSummary"];
                };
            };
        };
    };
    GetEventNames: {
        parameters: {
            query?: {
                from?: string;
                user_id?: string;
                project_id?: string;
                tool?: string;
                type?: string;
                to?: string;
                days?: number;
                period?: string;
                tz?: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["EventList"];
                };
            };
        };
    };
    GetEventSeries: {
        parameters: {
            query?: {
                value?: string;
                group_by?: string;
                groups?: number;
                top_by?: string;
                distinct?: string;
                share?: string[];
                bucket?: string;
                name?: string;
                filter?: string[];
                from?: string;
                user_id?: string;
                project_id?: string;
                tool?: string;
                type?: string;
                to?: string;
                days?: number;
                period?: string;
                tz?: string;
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
                    "application/json": components["schemas"]["EventSeries"];
                    "text/csv": components["schemas"]["EventSeries"];
                };
            };
        };
    };
    GetEventRows: {
        parameters: {
            query?: {
                limit?: number;
                sort?: string;
                order?: string;
                cursor?: string;
                name?: string;
                filter?: string[];
                from?: string;
                user_id?: string;
                project_id?: string;
                tool?: string;
                type?: string;
                to?: string;
                days?: number;
                period?: string;
                tz?: string;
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
                    "application/json": components["schemas"]["EventRows"];
                    "text/csv": components["schemas"]["EventRows"];
                    "application/x-ndjson": components["schemas"]["EventRows"];
                };
            };
        };
    };
    GetAttention: {
        parameters: {
            query?: {
                project_id?: string;
                to?: string;
                tz?: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["AttentionList"];
                };
            };
        };
    };
    GetProjectOverview: {
        parameters: {
            query?: {
                project_id?: string;
                to?: string;
                tz?: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["ProjectOverview"];
                };
            };
        };
    };
    GetThroughput: {
        parameters: {
            query?: {
                from?: string;
                to?: string;
                days?: number;
                period?: string;
                tz?: string;
                bucket?: string;
            };
            path: {
                project_id: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["ProjectThroughput"];
                };
            };
        };
    };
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
    GetNames: {
        parameters: {
            query?: {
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
                    "application/json": components["schemas"]["NameRow"][];
                    "text/csv": components["schemas"]["NameRow"][];
                };
            };
        };
    };
    SetNames: {
        parameters: {
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["NameRow"][];
                "text/csv": components["schemas"]["NameRow"][];
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["NamesSet"];
                };
            };
        };
    };
    GetUsers: {
        parameters: {
            query?: {
                search?: string;
                limit?: number;
                cursor?: string;
                project_id?: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["KnownUsers"];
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
    GetPlan: {
        parameters: {
            path: {
                project_id: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["Plan"];
                };
            };
        };
    };
    SetPlan: {
        parameters: {
            path: {
                project_id: string;
            };
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["Plan"];
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["Plan"];
                };
            };
        };
    };
    RemovePlan: {
        parameters: {
            path: {
                project_id: string;
            };
        };
        responses: {
            204: {
            };
        };
    };
    GetForecast: {
        parameters: {
            query?: {
                to?: string;
                tz?: string;
            };
            path: {
                project_id: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["ProjectForecast"];
                };
            };
        };
    };
    GetOpenTasks: {
        parameters: {
            query?: {
                project_id?: string;
                limit?: number;
                format?: string;
                bom?: boolean;
                escape_formulas?: boolean;
                separator?: string;
                decimal?: string;
            };
            path: {
                user_id: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["OpenTaskList"];
                    "text/csv": components["schemas"]["OpenTaskList"];
                };
            };
        };
    };
    GetAnnotationTasks: {
        parameters: {
            query?: {
                state?: string;
                user_id?: string;
                search?: string;
                limit?: number;
                cursor?: string;
                format?: string;
                bom?: boolean;
                escape_formulas?: boolean;
                separator?: string;
                decimal?: string;
            };
            path: {
                project_id: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["AnnotationTaskList"];
                    "text/csv": components["schemas"]["AnnotationTaskList"];
                };
            };
        };
    };
    GetAnnotationTask: {
        parameters: {
            path: {
                project_id: string;
                task_id: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["AnnotationTaskDetails"];
                };
            };
        };
    };
    GetPersonProfiles: {
        parameters: {
            query?: {
                limit?: number;
                cursor?: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["PersonProfiles"];
                };
            };
        };
    };
    GetPersonProfile: {
        parameters: {
            path: {
                user_id: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["PersonProfile"];
                };
            };
        };
    };
    SetPersonProfile: {
        parameters: {
            path: {
                user_id: string;
            };
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["ProfileChange"];
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["PersonProfile"];
                };
            };
        };
    };
    GetTeamNames: {
        parameters: {
            query?: {
                project_id?: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["TeamNames"];
                };
            };
        };
    };
    MergePerson: {
        parameters: {
            path: {
                user_id: string;
            };
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["MergeRequest"];
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["PersonProfile"];
                };
            };
        };
    };
    UndoMerge: {
        parameters: {
            path: {
                user_id: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["PersonProfile"];
                };
            };
        };
    };
    GetMergeSuggestions: {
        parameters: {
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["MergeSuggestions"];
                };
            };
        };
    };
    GetArchivedProjects: {
        parameters: {
            query?: {
                cursor?: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["ArchivedProjects"];
                };
            };
        };
    };
    ArchiveProject: {
        parameters: {
            path: {
                project_id: string;
            };
        };
        responses: {
            204: {
            };
        };
    };
    RestoreProject: {
        parameters: {
            path: {
                project_id: string;
            };
        };
        responses: {
            204: {
            };
        };
    };
    GetCalendar: {
        parameters: {
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["TeamCalendar"];
                };
            };
        };
    };
    SetCalendar: {
        parameters: {
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["TeamCalendar"];
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["TeamCalendar"];
                };
            };
        };
    };
    GetUserStatistics: {
        parameters: {
            query?: {
                project_id?: string;
                bucket?: string;
                tool?: string;
                annotation_type?: string;
                gap_s?: number;
                from?: string;
                to?: string;
                days?: number;
                period?: string;
                tz?: string;
            };
            path: {
                user_id: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["UserStatistics"];
                };
            };
        };
    };
    PostSource: {
        parameters: {
            query?: {
                source?: string;
                dry_run?: string;
                encoding?: string;
                file_name?: string;
                replace?: string;
                keep_both?: string;
                api_key?: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["ImportReport"];
                };
            };
        };
    };
    GetAgreementOverview: {
        parameters: {
            query?: {
                project_id?: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["AgreementOverview"];
                };
            };
        };
    };
    GetAgreement: {
        parameters: {
            path: {
                project_id: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["ProjectAgreement"];
                };
            };
        };
    };
    GetConsensus: {
        parameters: {
            query?: {
                format?: string;
                bom?: boolean;
                escape_formulas?: boolean;
                separator?: string;
                decimal?: string;
            };
            path: {
                project_id: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["ConsensusRow"][];
                    "text/csv": components["schemas"]["ConsensusRow"][];
                };
            };
        };
    };
    ChangeLabelSettings: {
        parameters: {
            path: {
                project_id: string;
            };
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["LabelSettings"];
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["LabelSettings"];
                };
            };
        };
    };
    ListLabelSources: {
        parameters: {
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["LabelSourceList"];
                };
            };
        };
    };
    TurnLabelsOn: {
        parameters: {
            path: {
                source: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["LabelSource"];
                };
            };
        };
    };
    TurnLabelsOff: {
        parameters: {
            path: {
                source: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["LabelSource"];
                };
            };
        };
    };
    ListImports: {
        parameters: {
            query?: {
                limit?: number;
                cursor?: string;
                source?: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["ImportList"];
                };
            };
        };
    };
    GetImport: {
        parameters: {
            path: {
                id: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["ListedImport"];
                };
            };
        };
    };
    UndoImport: {
        parameters: {
            path: {
                id: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["ListedImport"];
                };
            };
            202: {
                content: {
                    "application/json": components["schemas"]["ListedImport"];
                };
            };
        };
    };
    ListUncountedWork: {
        parameters: {
            query?: {
                from?: string;
                to?: string;
                tz?: string;
                user_id?: string;
                project_id?: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["UncountedList"];
                };
            };
        };
    };
    DismissOutliers: {
        parameters: {
            query?: {
                from?: string;
                to?: string;
                tz?: string;
                user_id?: string;
                project_id?: string;
                reason?: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["Dismissal"];
                };
            };
        };
    };
    CountHeldRow: {
        parameters: {
            path: {
                id: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["CountedRows"];
                };
            };
        };
    };
    CountHeldRowsOfImport: {
        parameters: {
            path: {
                id: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["CountedRows"];
                };
            };
        };
    };
    DismissUncountedWork: {
        parameters: {
            path: {
                id: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["Dismissal"];
                };
            };
        };
    };
    DismissUncountedWorkOfImport: {
        parameters: {
            path: {
                id: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["Dismissal"];
                };
            };
        };
    };
    ListEntries: {
        parameters: {
            query?: {
                from?: string;
                to?: string;
                tz?: string;
                user_id?: string;
                project_id?: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["EntryList"];
                };
            };
        };
    };
    AddEntry: {
        parameters: {
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["NewEntry"];
            };
        };
        responses: {
            201: {
                content: {
                    "application/json": components["schemas"]["ListedImport"];
                };
            };
        };
    };
    ListEarlierWork: {
        parameters: {
            query?: {
                from?: string;
                to?: string;
                tz?: string;
                user_id?: string;
                project_id?: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["EarlierList"];
                };
            };
        };
    };
    UndoEarlierWork: {
        parameters: {
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["EarlierUndoRequest"];
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["EarlierUndo"];
                };
            };
            202: {
                content: {
                    "application/json": components["schemas"]["EarlierUndo"];
                };
            };
        };
    };
    ListRates: {
        parameters: {
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["RateList"];
                };
            };
        };
    };
    SetRate: {
        parameters: {
            query?: {
                start_date?: string;
                user_id?: string;
                project_id?: string;
                confirm?: boolean;
            };
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["NewRate"];
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["PayEffect"];
                };
            };
        };
    };
    RemoveRate: {
        parameters: {
            query?: {
                start_date?: string;
                user_id?: string;
                project_id?: string;
                confirm?: boolean;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["PayEffect"];
                };
            };
        };
    };
    SetCurrency: {
        parameters: {
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["PayCurrency"];
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["PayCurrency"];
                };
            };
        };
    };
    GetMergeEffect: {
        parameters: {
            query?: {
                user_id?: string;
                into?: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["PayEffect"];
                };
            };
        };
    };
    ListPayMonths: {
        parameters: {
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["PayMonths"];
                };
            };
        };
    };
    GetStatement: {
        parameters: {
            query?: {
                user_id?: string;
                format?: string;
                bom?: boolean;
                escape_formulas?: boolean;
                separator?: string;
                decimal?: string;
            };
            path: {
                month: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["Statement"];
                    "text/csv": components["schemas"]["Statement"];
                };
            };
        };
    };
    GetOwnStatement: {
        parameters: {
            query?: {
                format?: string;
                bom?: boolean;
                escape_formulas?: boolean;
                separator?: string;
                decimal?: string;
            };
            path: {
                month: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["Statement"];
                    "text/csv": components["schemas"]["Statement"];
                };
            };
        };
    };
    CloseMonth: {
        parameters: {
            query?: {
                confirm?: boolean;
                expected_total?: string;
            };
            path: {
                month: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["Statement"];
                };
            };
        };
    };
    ReopenMonth: {
        parameters: {
            path: {
                month: string;
            };
        };
        responses: {
            204: {
            };
        };
    };
    ListEarlierMonths: {
        parameters: {
            path: {
                month: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["EarlierMonths"];
                };
            };
        };
    };
    ListConnectors: {
        parameters: {
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["ConnectorList"];
                };
            };
        };
    };
    GetConnector: {
        parameters: {
            path: {
                name: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["ConnectorStatus"];
                };
            };
        };
    };
    SaveConnector: {
        parameters: {
            query?: {
                dry_run?: boolean;
                moved?: boolean;
            };
            path: {
                name: string;
            };
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["ConnectorRequest"];
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["ConnectorCheck"];
                };
            };
            201: {
                content: {
                    "application/json": components["schemas"]["ConnectorCheck"];
                };
            };
        };
    };
    RemoveConnector: {
        parameters: {
            path: {
                name: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["ConnectorStatus"];
                };
            };
        };
    };
    SyncConnector: {
        parameters: {
            query?: {
                full?: boolean;
            };
            path: {
                name: string;
            };
        };
        responses: {
            202: {
                content: {
                    "application/json": components["schemas"]["ConnectorStatus"];
                };
            };
        };
    };
    Analyze: {
        parameters: {
        };
        requestBody: {
            content: {
                "application/json": {
                    algorithm: string;
                    input?: {
                        values?: null | (null | number)[];
                        columns?: null | {
                            [key: string]: (null | number)[];
                        };
                        texts?: null | string[];
                        f64le?: null | string;
                        events?: {
                            metric?: null | string;
                            project_id?: null | string;
                            user_id?: null | string;
                            from?: null | string;
                            to?: null | string;
                            bucket?: null | string;
                            days?: null | number;
                            tz?: null | string;
                            skip_empty?: null | boolean;
                            name?: null | string;
                            value?: null | string;
                            filter?: unknown;
                            group_by?: unknown;
                            distinct?: null | string;
                            share?: unknown;
                        };
                        labels?: unknown;
                    };
                    parameters?: Record<string, never>;
                    priority?: null | string;
                    request_id?: null | string;
                    options?: {
                        prefer_native?: null | boolean;
                        allow_python?: null | boolean;
                        timeout_ms?: null | number;
                        include_metadata?: null | boolean;
                    };
                };
            };
        };
        responses: never;
    };
    Algorithms: {
        parameters: {
        };
        responses: never;
    };
    PreviewDraftSchedule: {
        parameters: {
        };
        requestBody: {
            content: {
                "application/json": unknown;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["DraftOutcome"];
                };
            };
        };
    };
    Compute: {
        parameters: {
        };
        requestBody: {
            content: {
                "application/json": {
                    algorithm: string;
                    input?: {
                        values?: null | (null | number)[];
                        columns?: null | {
                            [key: string]: (null | number)[];
                        };
                        texts?: null | string[];
                        f64le?: null | string;
                        events?: {
                            metric?: null | string;
                            project_id?: null | string;
                            user_id?: null | string;
                            from?: null | string;
                            to?: null | string;
                            bucket?: null | string;
                            days?: null | number;
                            tz?: null | string;
                            skip_empty?: null | boolean;
                            name?: null | string;
                            value?: null | string;
                            filter?: unknown;
                            group_by?: unknown;
                            distinct?: null | string;
                            share?: unknown;
                        };
                        labels?: unknown;
                    };
                    parameters?: Record<string, never>;
                    priority?: null | string;
                    request_id?: null | string;
                    options?: {
                        prefer_native?: null | boolean;
                        allow_python?: null | boolean;
                        timeout_ms?: null | number;
                        include_metadata?: null | boolean;
                    };
                };
            };
        };
        responses: {
            202: {
                content: {
                    "application/json": components["schemas"]["JobAccepted"];
                };
            };
        };
    };
    GetTask: {
        parameters: {
            query?: {
                wait?: number;
            };
            path: {
                id: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["JobDetails"];
                };
            };
        };
    };
    CancelTask: {
        parameters: {
            path: {
                id: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["JobDetails"];
                };
            };
        };
    };
    GetTaskRequest: {
        parameters: {
            path: {
                id: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["JsonElement"];
                };
            };
        };
    };
    ResubmitTask: {
        parameters: {
            query?: {
                request_id?: string;
            };
            path: {
                id: string;
            };
        };
        responses: {
            202: {
                content: {
                    "application/json": components["schemas"]["JobAccepted"];
                };
            };
        };
    };
    GetSchedule: {
        parameters: {
            path: {
                name: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["ScheduleResponse"];
                };
            };
        };
    };
    SaveSchedule: {
        parameters: {
            path: {
                name: string;
            };
        };
        requestBody: {
            content: {
                "application/json": unknown;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["ScheduleResponse"];
                };
            };
            201: {
                content: {
                    "application/json": components["schemas"]["ScheduleResponse"];
                };
            };
        };
    };
    DeleteSchedule: {
        parameters: {
            path: {
                name: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["ScheduleResponse"];
                };
            };
        };
    };
    RunSchedule: {
        parameters: {
            path: {
                name: string;
            };
        };
        responses: {
            202: {
                content: {
                    "application/json": components["schemas"]["ScheduleResponse"];
                };
            };
        };
    };
    DismissSilentSenders: {
        parameters: {
            path: {
                name: string;
            };
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["SenderDismissal"];
            };
        };
        responses: {
            202: {
                content: {
                    "application/json": components["schemas"]["ScheduleResponse"];
                };
            };
        };
    };
    ListSchedules: {
        parameters: {
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["ScheduleListResponse"];
                };
            };
        };
    };
    GetScheduleDetails: {
        parameters: {
            path: {
                name: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["ScheduleDetails"];
                };
            };
        };
    };
    ListDeadLetters: {
        parameters: {
            query?: {
                consumer?: string;
                topic?: string;
                topic_id?: string;
                partition?: number;
                offset?: number;
                tenant?: string;
                user_id?: string;
                stage?: string;
                kind?: string;
                reason?: string;
                fingerprint?: string;
                from?: string;
                to?: string;
                days?: number;
                state?: string;
                limit?: number;
                cursor?: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["DeadLetterPage"];
                };
            };
        };
    };
    GroupDeadLetters: {
        parameters: {
            query?: {
                consumer?: string;
                topic?: string;
                topic_id?: string;
                partition?: number;
                offset?: number;
                tenant?: string;
                user_id?: string;
                stage?: string;
                kind?: string;
                reason?: string;
                fingerprint?: string;
                from?: string;
                to?: string;
                days?: number;
                state?: string;
                limit?: number;
                by_tenant?: boolean;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["DeadLetterGroups"];
                };
            };
        };
    };
    RedriveDeadLetters: {
        parameters: {
            query?: {
                consumer?: string;
                topic?: string;
                topic_id?: string;
                partition?: number;
                offset?: number;
                tenant?: string;
                user_id?: string;
                stage?: string;
                kind?: string;
                reason?: string;
                fingerprint?: string;
                from?: string;
                to?: string;
                days?: number;
                state?: string;
                limit?: number;
                cursor?: string;
            };
        };
        requestBody: {
            content: {
                "application/json": {
                    patch?: unknown;
                    dry_run?: boolean;
                };
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["DeadLetterOutcomes"];
                };
            };
        };
    };
    DiscardDeadLetters: {
        parameters: {
            query?: {
                consumer?: string;
                topic?: string;
                topic_id?: string;
                partition?: number;
                offset?: number;
                tenant?: string;
                user_id?: string;
                stage?: string;
                kind?: string;
                reason?: string;
                fingerprint?: string;
                from?: string;
                to?: string;
                days?: number;
                state?: string;
                limit?: number;
                cursor?: string;
            };
        };
        requestBody: {
            content: {
                "application/json": {
                    dry_run?: boolean;
                };
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["DeadLetterOutcomes"];
                };
            };
        };
    };
    GetDeadLetter: {
        parameters: {
            path: {
                consumer: string;
                topic_id: string;
                partition: string;
                offset: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["StoredDeadLetter"];
                };
            };
        };
    };
    ListReplays: {
        parameters: {
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["ReplayList"];
                };
            };
        };
    };
    StartReplay: {
        parameters: {
            query?: {
                name?: string;
                from?: string;
                to?: string;
                rate?: number;
                longest_duration_s?: number;
                topic?: string;
                repair?: string;
                repair_from?: string;
                repair_to?: string;
                repair_tenant?: string;
            };
        };
        responses: {
            202: {
                content: {
                    "application/json": components["schemas"]["ReplayResponse"];
                };
            };
        };
    };
    GetReplay: {
        parameters: {
            path: {
                name: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["ReplayResponse"];
                };
            };
        };
    };
    DiscardReplay: {
        parameters: {
            path: {
                name: string;
            };
        };
        responses: {
            202: {
                content: {
                    "application/json": components["schemas"]["ReplayResponse"];
                };
            };
        };
    };
    DiffReplay: {
        parameters: {
            query?: {
                tolerance?: number;
            };
            path: {
                name: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["RevisionDiff"];
                };
            };
        };
    };
    PromoteReplay: {
        parameters: {
            query?: {
                force?: boolean;
            };
            path: {
                name: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["ReplayResponse"];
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
    ListGrants: {
        parameters: {
            query?: {
                user_id?: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["GrantList"];
                };
            };
        };
    };
    InviteAnnotator: {
        parameters: {
            query?: {
                user_id?: string;
                days?: number;
            };
        };
        responses: {
            201: {
                content: {
                    "application/json": components["schemas"]["Invitation"];
                };
            };
        };
    };
    InviteClient: {
        parameters: {
            query?: {
                days?: number;
            };
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["NewClient"];
            };
        };
        responses: {
            201: {
                content: {
                    "application/json": components["schemas"]["Invitation"];
                };
            };
        };
    };
    RevokeGrant: {
        parameters: {
            path: {
                id: string;
            };
        };
        responses: {
            204: {
            };
        };
    };
    RedeemInvitation: {
        parameters: {
        };
        requestBody: {
            content: {
                "application/json": components["schemas"]["Redemption"];
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["RedeemedKey"];
                };
            };
        };
    };
    GetToolErrors: {
        parameters: {
            query?: {
                from?: string;
                to?: string;
                days?: number;
                period?: string;
                tz?: string;
                project_id?: string;
                tool?: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["ToolErrorList"];
                };
            };
        };
    };
    GetTrail: {
        parameters: {
            query?: {
                tenant?: string;
            };
            path: {
                event_id: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["EventTrail"];
                };
            };
        };
    };
    GetTrailOfOffset: {
        parameters: {
            path: {
                topic: string;
                partition: string;
                offset: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["EventTrail"];
                };
            };
        };
    };
    GetTrailOfUser: {
        parameters: {
            query?: {
                user_id?: string;
                days?: number;
                tenant?: string;
                tz?: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["UserTrail"];
                };
            };
        };
    };
    GetTail: {
        parameters: {
            query?: {
                user_id?: string;
                project_id?: string;
                event_type?: string;
                name?: string;
                tenant?: string;
                last?: number;
                cursor?: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["TailPage"];
                };
            };
        };
    };
    GetRejections: {
        parameters: {
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["RejectionList"];
                };
            };
        };
    };
    ListSwitches: {
        parameters: {
            query?: {
                all?: boolean;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["TrafficRuleList"];
                };
            };
        };
    };
    AddSwitch: {
        parameters: {
            query?: {
                kind?: string;
                consumer?: string;
                topic?: string;
                partition?: number;
                tenant?: string;
                user_id?: string;
                project_id?: string;
                type?: string;
                tool?: string;
                keep?: number;
                minutes?: number;
                reason?: string;
            };
        };
        responses: {
            201: {
                content: {
                    "application/json": components["schemas"]["StoredTrafficRule"];
                };
            };
        };
    };
    EndSwitch: {
        parameters: {
            path: {
                id: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["StoredTrafficRule"];
                };
            };
        };
    };
    ListInstances: {
        parameters: {
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["InstanceList"];
                };
            };
        };
    };
    GetOverview: {
        parameters: {
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["PipelineOverview"];
                };
            };
        };
    };
    GetOverviewHistory: {
        parameters: {
            query?: {
                hours?: number;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["PipelineHistory"];
                };
            };
        };
    };
    GetAdvice: {
        parameters: {
            query?: {
                at?: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["Advice"];
                };
            };
        };
    };
    SaveBaseline: {
        parameters: {
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["SavedBaseline"];
                };
            };
        };
    };
    DeleteBaseline: {
        parameters: {
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["DeletedBaseline"];
                };
            };
        };
    };
    ListIncidents: {
        parameters: {
            query?: {
                all?: boolean;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["IncidentList"];
                };
            };
        };
    };
    AcknowledgeIncident: {
        parameters: {
            path: {
                id: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["Incident"];
                };
            };
        };
    };
    ListTasks: {
        parameters: {
            query?: {
                state?: string;
                algorithm?: string;
                priority?: string;
                older_than_s?: number;
                limit?: number;
                cursor?: string;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["JobPage"];
                };
            };
        };
    };
    TaskFigures: {
        parameters: {
            query?: {
                within_s?: number;
            };
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["JobStatistics"];
                };
            };
        };
    };
    ListWorkers: {
        parameters: {
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["EngineReportsOfEngineState"];
                };
            };
        };
    };
    ListQueues: {
        parameters: {
        };
        responses: {
            200: {
                content: {
                    "application/json": components["schemas"]["EngineReportsOfEngineQueues"];
                };
            };
        };
    };
}
