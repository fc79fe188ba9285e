import { attachmentPath } from '../group/pages/group-attachments';
import { decodeList } from '../group/pages/page-format';
import { type FileSystem, readFileStart } from '../platform/files';
import { StartupError } from '../platform/startup-error';
import type { Attachment } from '../raft/snapshot';

interface StoredAttachment extends Attachment {
  readonly path: string;
}

/**
 * Yields the files of a snapshot's attachments in a group's folder, in the order of a backup. A list is read after it has
 * been yielded, so a restore can write it first. Throws StartupError if a list is damaged.
 */
export async function* storedAttachments(
  files: FileSystem,
  folder: string,
  attachments: readonly Attachment[],
): AsyncGenerator<StoredAttachment, void, undefined> {
  for (const attachment of attachments) {
    const path = attachmentPath(folder, attachment.name);
    yield { ...attachment, path };
    if (attachment.listedBytes === undefined) continue;
    const listed = decodeList(attachment.name, await readFileStart(files, path, attachment.bytes));
    if (!listed) throw new StartupError(`${path} is damaged: its hash does not match its name. Use another copy`, 1);
    yield* storedAttachments(files, folder, listed);
  }
}
