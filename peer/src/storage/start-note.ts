import type { StateValue } from "@pi-controller/feature/state";

/** A state file for a part that reads it only once, before anything starts. */
export interface StartNote {
  /** JSON. Undefined if there is no file, and empty if it is damaged or unreadable. */
  readonly note: string | undefined;
  saveNote(text: string): Promise<void>;
}

/** Never rejects. A note that could not be read is not replaced in this run, because its owner has not seen it. */
export async function openStartNote<Note>(file: StateValue<Note>): Promise<StartNote> {
  const withoutValue = file.exists() ? "" : undefined;
  try {
    const saved = await file.read();
    return {
      note: saved === undefined ? withoutValue : JSON.stringify(saved),
      saveNote: (text) => file.set(JSON.parse(text) as Note),
    };
  } catch (error) {
    return { note: "", saveNote: () => Promise.reject(error) };
  }
}
