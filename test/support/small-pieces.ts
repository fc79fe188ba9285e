/** Lowers the sizes in piece-sizes.cjs for one test file. It must be that file's first import. */
Reflect.set(globalThis, 'hasSmallPieces', true);
