import { PAGE_BYTES } from "../store/layout.ts";
import type { PageFile } from "../store/page-file.ts";

/**
 * What ext4 writes to record a new modification time: a descriptor block, the inode's block and a commit block in the journal,
 * and later the inode's block in its place. Overwriting allocated pages changes no other metadata.
 */
const JOURNAL_BYTES = 4 * PAGE_BYTES;

/** Counts the bytes that reach the card when existing pages of a file are overwritten. */
export class CountingFile {
  bytes = 0;
  readonly file: PageFile;

  constructor(real: PageFile) {
    this.file = {
      ...real,
      write: (first, pages) => {
        this.bytes += pages.length;
        return real.write(first, pages);
      },
      sync: () => {
        this.bytes += JOURNAL_BYTES;
        return real.sync();
      },
    };
  }
}
