import { link, mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

/** Stands in for a bank's API, with a file for each payment. Like such an API, it ignores a repeated reference. */
export class FolderBank {
  constructor(folder) {
    this.folder = folder;
  }

  async pay({ reference, account, amount }) {
    await mkdir(this.folder, { recursive: true });
    const draft = join(this.folder, `.${process.pid}`);
    await rm(draft, { force: true });
    await writeFile(draft, `${amount} to ${account}\n`);
    // A link appears whole, and never replaces a file.
    await link(draft, join(this.folder, encodeURIComponent(reference))).catch((error) => {
      if (error.code !== 'EEXIST') throw error;
    });
    await rm(draft);
  }
}
