import { type Calendar } from './calendar';
import { type Point, readPoint } from './time-text';

/** Like `readPoint`, except that a day or a time without an offset is in `zone`, if there is one. */
export function readZonedPoint(text: string, end: 'from' | 'to', zone: Calendar | undefined): Point | string {
  const point = readPoint(text, end);
  if (!zone || typeof point === 'string' || 'offset' in point) return point;
  // A time outside the ledger's range stands for one end of it, in every zone.
  const time = zone.readTime(text);
  return typeof time === 'string' ? point : { time: Math.min(time, Number.MAX_SAFE_INTEGER) };
}
