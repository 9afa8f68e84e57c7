const UNCOUNTED_NAME = /^before-(etcd|v\d+-\d+-\d+(-rc\d+)?-k3s\d+)-\d{14}$/;

/** Releases before 0.3.0 wrote no counter into an operation's snapshot, so only its name tells it from a user's. */
export function isUncountedSnapshot(name: string): boolean {
  return UNCOUNTED_NAME.test(name);
}
