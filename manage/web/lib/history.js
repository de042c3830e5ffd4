// Remembers the points that charts have shown. Each node keeps only its own samples, so a response lacks the past of a node that is down or
// has restarted.

const SERIES_MAX = 200;

/**
 * By series, the least recently shown first.
 * @type {Map<string, Point[]>}
 */
const shown = new Map();

/** @param {Point[]} points */
const stepOf = (points) => (points.length > 1 ? points[1].x - points[0].x : 0);

/**
 * Returns the points, with the larger value wherever one was shown before. Without points, returns the last ones.
 * @param {string} series identifies the object, the value and the time range @param {Point[]} points
 */
export function withHistory(series, points) {
  const former = shown.get(series) ?? [];
  // After a change of the time range, the same time stands for another interval.
  const values = new Map(stepOf(former) === stepOf(points) ? former.map(({ x, y }) => [x, y]) : []);
  // The newest sample may still change.
  values.delete(former[former.length - 1]?.x);
  const merged = points.length === 0 ? former : points.map(({ x, y }) => ({ x, y: Math.max(y, values.get(x) ?? y) }));
  shown.delete(series);
  shown.set(series, merged);
  if (shown.size > SERIES_MAX) shown.delete([...shown.keys()][0]);
  return merged;
}

/** Another user may see other objects. */
export const forgetHistory = () => shown.clear();
