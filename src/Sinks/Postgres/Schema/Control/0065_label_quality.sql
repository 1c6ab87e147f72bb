-- The sources whose importers produce labels.
CREATE TABLE label_sources (
    tenant text COLLATE "C" NOT NULL,
    source text COLLATE "C" NOT NULL,
    PRIMARY KEY (tenant, source)
);

-- A row of this table and the next is one project, or several linked ones. project_id is the first of project_ids.
CREATE TABLE label_settings (
    tenant                  text COLLATE "C" NOT NULL,
    project_id              text COLLATE "C" NOT NULL,
    project_ids             text[] COLLATE "C" NOT NULL,
    imported_gold_confirmed boolean NOT NULL,
    PRIMARY KEY (tenant, project_id)
);

-- result has the fields of the API. consensus has the rows of the download, as JSON compressed with gzip.
CREATE TABLE label_results (
    tenant      text COLLATE "C" NOT NULL,
    project_id  text COLLATE "C" NOT NULL,
    project_ids text[] COLLATE "C" NOT NULL,
    user_ids    text[] COLLATE "C" NOT NULL,
    fingerprint text NOT NULL,
    computed_at timestamptz NOT NULL,
    result      jsonb NOT NULL,
    consensus   bytea NOT NULL,
    PRIMARY KEY (tenant, project_id)
);
