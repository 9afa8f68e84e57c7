// The view editor is part of a page, so one tap on a link or on Back closes it. Its changes wait here until it is opened again.

import type { View } from "@pi-controller/views/contract";
import { useState } from "preact/hooks";
import type { Version } from "../../resources/resource.ts";
import type { Row } from "./draft.ts";

interface Draft {
  readonly displayName: string;
  readonly users: readonly string[];
  readonly rows: readonly Row[];
  /** The version of the view that the changes started from. */
  readonly version: Version<View>;
}

interface DraftControl {
  readonly draft: Draft;
  /** Whether the editor has opened with earlier changes. */
  readonly isResumed: boolean;
  readonly change: (fields: Partial<Draft>) => void;
  /** Call it after saving or cancelling. */
  readonly forget: () => void;
}

const unsaved = new Map<string, Draft>();

function warnOfUnsaved(event: BeforeUnloadEvent): void {
  if (unsaved.size > 0) event.preventDefault();
}

/** @param key names the user and the view */
export function useDraft(key: string, initial: () => Draft): DraftControl {
  const [isResumed] = useState(unsaved.has(key));
  const [draft, setDraft] = useState(() => unsaved.get(key) ?? initial());
  const change = (fields: Partial<Draft>): void => {
    const next = { ...draft, ...fields };
    unsaved.set(key, next);
    addEventListener("beforeunload", warnOfUnsaved);
    setDraft(next);
  };
  return { draft, isResumed, change, forget: () => void unsaved.delete(key) };
}
