-- The text fields of work events that an operator has made readable for a tenant. key is data.FIELD.
CREATE TABLE readable_texts (
    event_type smallint NOT NULL,
    tenant     text COLLATE "C" NOT NULL,
    key        text COLLATE "C" NOT NULL,
    PRIMARY KEY (tenant, event_type, key)
);
