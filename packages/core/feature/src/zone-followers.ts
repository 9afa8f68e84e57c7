// A schedule is signed with a time zone even if its author has named none, because all nodes have to agree on its times.

interface SavedZones {
  /** The zone in the request, if any. */
  readonly named?: string | undefined;
  /** The zone of the schedule that the request has replaced, if any. */
  readonly before?: string | undefined;
}

/** Whether a schedule follows the mesh's zone once it is saved. */
export function followsAfterSave(
  { before, named, wasFollowing }: SavedZones & { readonly wasFollowing: boolean },
  meshZone: string | undefined,
): boolean {
  // Clients send back the zone that they have read, which is not a choice.
  if (named !== undefined) return wasFollowing && named === before;
  return before === undefined || before === meshZone;
}
