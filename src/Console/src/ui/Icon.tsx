import type { VNode } from 'preact';

const circle = (x: number, y: number, r: number): string =>
  `M${x - r} ${y}a${r} ${r} 0 1 0 ${2 * r} 0a${r} ${r} 0 1 0 ${-2 * r} 0`;

/** Outlines on a grid of 16 × 16. */
const PATHS = {
  alert: 'M8 2l6.5 11.5h-13zM8 6.5v3M8 11.5v.1',
  back: 'M9.5 4l-4 4 4 4',
  bell: 'M2.5 11.5c1-1 1.5-2 1.5-5a4 4 0 0 1 8 0c0 3 .5 4 1.5 5zM6.7 13.7h2.6',
  calendar: 'M2.5 3.5h11v10h-11zM2.5 7h11M5.5 2v3M10.5 2v3',
  chart: 'M2.5 2.5v11h11M6 10.5v-3M9 10.5v-6M12 10.5v-4',
  check: `${circle(8, 8, 6)}M5.5 8.2l1.8 1.8 3.2-3.7`,
  clock: `${circle(8, 8, 6)}M8 4.5V8l2.3 1.5`,
  close: 'M4 4l8 8M12 4l-8 8',
  code: 'M5.5 4.5L2 8l3.5 3.5M10.5 4.5L14 8l-3.5 3.5',
  download: 'M8 2.5v8M4.8 7.5L8 10.7l3.2-3.2M2.5 13.5h11',
  flow: 'M1.5 6h4v4h-4zM10.5 2h4v4h-4zM10.5 10h4v4h-4zM5.5 8H8M10.5 4H8v8h2.5',
  folder: 'M2 3.5h4.3L8 5.5h6v7.5H2z',
  gauge: 'M3.4 13a6 6 0 1 1 9.2 0M8 9.5l2.7-3.2',
  globe: `${circle(8, 8, 6)}M2 8h12M8 2c-3 3-3 9 0 12c3-3 3-9 0-12`,
  inbox: 'M2 9l1.8-5.5h8.4L14 9v4H2zM2 9h3.5l1 1.5h3l1-1.5H14',
  info: `${circle(8, 8, 6)}M8 7.5V11M8 5.2v.1`,
  key: `${circle(5, 11, 2.8)}M7 9l6.5-6.5M11.5 4.5l2 2`,
  layers: 'M8 2.5l6 3.2-6 3.2-6-3.2zM2 10l6 3.3 6-3.3',
  menu: 'M2.5 4h11M2.5 8h11M2.5 12h11',
  money: `M1.5 4h13v8h-13z${circle(8, 8, 1.8)}M4 8h.1M12 8h.1`,
  next: 'M6.5 4l4 4-4 4',
  people: `${circle(6, 5.5, 2.5)}M1.5 13.5a4.5 3.5 0 0 1 9 0M11 3.2a2.5 2.5 0 0 1 0 4.6M12.5 10.5a4 3.5 0 0 1 2 3`,
  person: `${circle(8, 5, 2.7)}M3 13.7a5 3.7 0 0 1 10 0`,
  pulse: 'M1.5 8h3l2-5 3 10 2-5h3',
  replay: 'M2.7 6.5a5.5 5.5 0 1 1 .3 3.8M2.5 2.8v3.7h3.7',
  search: `${circle(7, 7, 4.5)}M10.4 10.4l3.4 3.4`,
  signOut: 'M6.5 2.5h-4v11h4M6.5 8h7M10.8 5.2L13.6 8l-2.8 2.8',
  theme: 'M13.5 9.5A6 6 0 1 1 6.5 2.5a5 5 0 0 0 7 7z',
  upload: 'M8 10.7v-8M4.8 5.7L8 2.5l3.2 3.2M2.5 13.5h11',
};

export type IconName = keyof typeof PATHS;

export function Icon({ name }: { name: IconName }): VNode {
  return (
    <svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
      <path d={PATHS[name]} />
    </svg>
  );
}
