// Reading a job's output, for pictl, the web UI and the SDK. It runs in browsers too.
export { commandText, exitText, placementText, scheduleText, verdictText } from "./describe.ts";
export { LineDecoder } from "./line-decoder.ts";
export { type OutputLine, OutputLines } from "./output-lines.ts";
export { type StartedJob, startJob } from "./start-job.ts";
export { type JobCaller, type JobOutput, type JobUpdate, readOutput, watchJob } from "./watch-job.ts";
