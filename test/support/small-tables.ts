/** Lowers only the TABLE_SIZES of piece-sizes.cjs for one test file. It must be that file's first import. */
Reflect.set(globalThis, 'hasSmallTables', true);
