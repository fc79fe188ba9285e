import './small-pieces';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { LIST_PAGE_SIZE } from '../../src/archive/store/object-store';
import { definitionOf, PIECE_SIZES, SOURCES, TABLE_SIZES } from './piece-sizes.cjs';

test('a test file that asks for small pieces gets them', () => {
  expect(LIST_PAGE_SIZE).toBe(PIECE_SIZES['archive/']!['LIST_PAGE_SIZE']);
});

test('every listed constant exists, because a renamed one would silently keep its large size', () => {
  const paths = readdirSync(SOURCES, { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith('.ts'));
  const missing = Object.entries({ ...PIECE_SIZES, ...TABLE_SIZES }).flatMap(([place, sizes]) => {
    const texts = paths
      .filter((path) => path.startsWith(join(place)))
      .map((path) => readFileSync(join(SOURCES, path), 'utf8'));
    return Object.keys(sizes)
      .filter((name) => !texts.some((text) => definitionOf(name).test(text)))
      .map((name) => `${name} in ${place}`);
  });
  expect(missing).toEqual([]);
});
