/** Lowers the sizes in piece-sizes.cjs for one test file. It must be that file's first import. */
import './small-tables';

Reflect.set(globalThis, 'hasSmallPieces', true);
