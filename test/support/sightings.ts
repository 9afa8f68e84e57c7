/** What a line of a peer's log says about another peer. */
export interface LoggedChange {
  /** The observed node. */
  readonly node: string;
  readonly state: string;
  readonly reason: string;
  /** On the observer's wall clock, in ms; NaN if the line has no time. */
  readonly atMs: number;
}

/** As `{"level":"info","time":"2026-...",...,"node":"12D3Koo...","previous":"alive","state":"dead",...}`. */
export function readChange(line: string): LoggedChange | undefined {
  const change = /"node":"([^"]+)","previous":"\w+","state":"(\w+)"/.exec(line);
  if (change === null) return undefined;
  const time = /"time":"([^"]+)"/.exec(line)?.[1] ?? "";
  const reason = /"reason":"([^"]*)"/.exec(line)?.[1] ?? "";
  return { node: change[1] ?? "", state: change[2] ?? "", reason, atMs: Date.parse(time) };
}
