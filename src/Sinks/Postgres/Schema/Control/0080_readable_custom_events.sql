-- The tenants for which an operator lets every reader of statistics list single custom events.
CREATE TABLE readable_custom_events (tenant text COLLATE "C" PRIMARY KEY);
