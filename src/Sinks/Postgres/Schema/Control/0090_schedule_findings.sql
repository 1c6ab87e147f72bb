-- A schedule with silent_for watches the senders since watched_since, less its window. It leaves out those whose newest
-- event is before dismissed_before, and those in dismissed, which has a digest of the sender and the time of that event.
-- senders is a digest of the settings that select the senders. outline describes a file's entry that names nobody.
ALTER TABLE schedules
    ADD COLUMN title            text,
    ADD COLUMN outline          json,
    ADD COLUMN senders          bytea,
    ADD COLUMN watched_since    timestamptz NOT NULL DEFAULT now(),
    ADD COLUMN dismissed_before timestamptz,
    ADD COLUMN dismissed        text[] NOT NULL DEFAULT '{}';

-- finding is the reason of a firing group as data. judged has the values of the window that were last judged.
ALTER TABLE schedule_groups
    ADD COLUMN finding json,
    ADD COLUMN judged  json;

ALTER TABLE schedule_history ADD COLUMN finding json;
