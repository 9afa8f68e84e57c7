import { DocumentsAgree } from "./invariants/documents.ts";
import { MarksStand } from "./invariants/marks.ts";
import { ProcessesEnd } from "./invariants/processes.ts";
import { StoredWritesSurvive } from "./invariants/stored-writes.ts";
import type { Parts } from "./run.ts";
import { DocumentWrites } from "./workload/document-writes.ts";
import { Marks } from "./workload/marks.ts";
import { Notes } from "./workload/notes.ts";

/** Writes enough to compact the logs twice a minute. */
export function documentParts(): Parts {
  const writes = new DocumentWrites({ intervalMs: 1_000 });
  const marks = new Marks({ intervalMs: 150 });
  return {
    workloads: [writes, marks, new Notes({ intervalMs: 500 })],
    invariants: [
      new DocumentsAgree({ writes }),
      new MarksStand({ workload: marks }),
      new ProcessesEnd(),
      new StoredWritesSurvive(),
    ],
  };
}
