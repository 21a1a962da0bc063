/** Curves as SVG, for docs/images. They follow the colours of the reader: light or dark. */

export interface Curve {
  readonly name: string;
  readonly points: readonly (readonly [x: number, y: number])[];
}

const WIDTH = 640;
const HEIGHT = 320;
const LEFT = 64;
const RIGHT = 150;
const TOP = 40;
const BOTTOM = 44;
const COLOURS = ['#2563eb', '#d97706', '#059669'];

/** Both axes are logarithmic: what grows as fast as the number of nodes is a line that climbs by one for each one. */
export function drawCurves(
  title: string,
  axes: { readonly x: string; readonly y: string },
  curves: readonly Curve[],
): string {
  const all = curves.flatMap(({ points }) => points);
  const [fromX, toX] = decadesOf(all.map(([x]) => x));
  const [fromY, toY] = decadesOf(all.map(([, y]) => y));
  const across = (x: number): number =>
    LEFT + ((Math.log10(x) - fromX) / (toX - fromX)) * (WIDTH - LEFT - RIGHT);
  const down = (y: number): number =>
    HEIGHT - BOTTOM - ((Math.log10(y) - fromY) / (toY - fromY)) * (HEIGHT - TOP - BOTTOM);
  const text = (x: number, y: number, words: string, more = ''): string =>
    `<text x="${x.toFixed(1)}" y="${y.toFixed(1)}" ${more}>${words}</text>`;
  const lines: string[] = [];
  for (let decade = fromX; decade <= toX; decade++) {
    const x = across(10 ** decade);
    lines.push(`<path class="grid" d="M${x.toFixed(1)} ${TOP}V${HEIGHT - BOTTOM}"/>`);
    lines.push(text(x, HEIGHT - BOTTOM + 16, labelOf(decade), 'text-anchor="middle"'));
  }
  for (let decade = fromY; decade <= toY; decade++) {
    const y = down(10 ** decade);
    lines.push(`<path class="grid" d="M${LEFT} ${y.toFixed(1)}H${WIDTH - RIGHT}"/>`);
    lines.push(text(LEFT - 6, y + 4, labelOf(decade), 'text-anchor="end"'));
  }
  for (const [index, { name, points }] of curves.entries()) {
    const colour = COLOURS[index % COLOURS.length] as string;
    const path = points.map(([x, y]) => `${across(x).toFixed(1)} ${down(y).toFixed(1)}`).join('L');
    lines.push(`<path d="M${path}" fill="none" stroke="${colour}" stroke-width="2"/>`);
    for (const [x, y] of points)
      lines.push(`<circle cx="${across(x).toFixed(1)}" cy="${down(y).toFixed(1)}" r="3" fill="${colour}"/>`);
    const [lastX, lastY] = points.at(-1) ?? [1, 1];
    lines.push(text(across(lastX) + 8, down(lastY) + 4, name, `style="fill:${colour}"`));
  }
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${HEIGHT}" role="img" aria-label="${title}">
<style>text{font:12px sans-serif;fill:#444}.grid{stroke:#8884;fill:none}@media(prefers-color-scheme:dark){text{fill:#ccc}}</style>
${text(LEFT, 20, title, 'style="font-weight:bold"')}
${text((LEFT + WIDTH - RIGHT) / 2, HEIGHT - 8, axes.x, 'text-anchor="middle"')}
${text(16, (TOP + HEIGHT - BOTTOM) / 2, axes.y, `text-anchor="middle" transform="rotate(-90 16 ${(TOP + HEIGHT - BOTTOM) / 2})"`)}
${lines.join('\n')}
</svg>
`;
}

/** The powers of ten around the values. */
function decadesOf(values: readonly number[]): readonly [from: number, to: number] {
  const from = Math.floor(Math.log10(Math.min(...values)));
  return [from, Math.max(from + 1, Math.ceil(Math.log10(Math.max(...values))))];
}

function labelOf(decade: number): string {
  return decade >= 0 ? (10 ** decade).toLocaleString('en-US') : (10 ** decade).toFixed(-decade);
}
