import type { Note } from "./messages.ts";

export function isNewerNote(one: Note, other: Note | undefined): boolean {
  if (other === undefined) return true;
  const differences = one.version.map((part, index) => part - (other.version[index] ?? 0));
  return (differences.find((difference) => difference !== 0) ?? 0) > 0;
}

export function newestNote(notes: Iterable<Note | undefined>): Note | undefined {
  let newest: Note | undefined;
  for (const note of notes) if (note !== undefined && isNewerNote(note, newest)) newest = note;
  return newest;
}
