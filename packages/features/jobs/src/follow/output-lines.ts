import { LineDecoder } from "./line-decoder.ts";
import type { JobOutput } from "./watch-job.ts";

export interface OutputLine extends Pick<JobOutput, "run" | "stream"> {
  /** Without a line end, escape sequences or control characters other than tabs. */
  readonly text: string;
}

interface Source extends Pick<JobOutput, "run" | "stream"> {
  readonly decoder: LineDecoder;
}

/** Assembles lines from the interleaved output of many runs. */
export class OutputLines {
  readonly #sources = new Map<string, Source>();

  /** @returns the lines that this output completes */
  push(output: readonly JobOutput[]): OutputLine[] {
    return output.flatMap(({ bytes, run, stream }) => {
      const key = `${run.id} ${stream}`;
      const source = this.#sources.get(key) ?? { run, stream, decoder: new LineDecoder() };
      this.#sources.set(key, source);
      return source.decoder.push(bytes).map((text) => ({ run, stream, text }));
    });
  }

  /** The lines that have no line end yet. */
  get pending(): OutputLine[] {
    return [...this.#sources.values()]
      .map(({ decoder, run, stream }) => ({ run, stream, text: decoder.pending }))
      .filter(({ text }) => text !== "");
  }

  /** Ends the output of one run, or of all. @returns the lines that had no line end */
  end(runId?: string): OutputLine[] {
    return [...this.#sources].flatMap(([key, { decoder, run, stream }]) => {
      if (runId !== undefined && run.id !== runId) return [];
      this.#sources.delete(key);
      return decoder.end().map((text) => ({ run, stream, text }));
    });
  }
}
