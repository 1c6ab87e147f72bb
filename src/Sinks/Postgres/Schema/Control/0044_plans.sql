-- How many tasks a project has in all, and when they are due. A plan can exist before the project's first event.
CREATE TABLE plans (
    due_date    date,
    total_tasks int,
    tenant      text COLLATE "C" NOT NULL,
    project_id  text COLLATE "C" NOT NULL,
    done_when   text,
    PRIMARY KEY (tenant, project_id)
);
