// The importer chooses the clock times of a table row that has only a date. Panels that depend on them say so.
const cause = 'For imported rows with only a date, the time of day is a placeholder';

export const placeholder = {
  times: `${cause}.`,
  waits: `${cause}, so their waits can be off by up to a day.`,
  pauses: `${cause}, so their start, end and pauses are not measured.`,
  hours: `${cause}, so their split by hour is not measured.`,
};
