-- The tenants for which an operator has made the text fields of user_interaction events readable.
CREATE TABLE readable_interactions (tenant text COLLATE "C" PRIMARY KEY);
