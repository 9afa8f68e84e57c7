import { UsageError } from "@pi-controller/cli-kit";

/** A value that cannot be read, with its place in the input. */
export class ValueError extends UsageError {
  /** Such as `actions[0].value`; empty until `inField` has named it. */
  readonly field: string;
  readonly problem: string;

  constructor(problem: string, field = "") {
    super(field === "" ? problem : `${field}: ${problem}`);
    this.field = field;
    this.problem = problem;
  }
}

/** Adds one step to the path of a ValueError. @param step a field's name, or the index of a list's item */
export async function inField<T>(step: string | number, reading: Promise<T>): Promise<T> {
  try {
    return await reading;
  } catch (error) {
    if (!(error instanceof ValueError)) throw error;
    const outer = typeof step === "number" ? `[${step}]` : step;
    const isAttached = error.field === "" || error.field.startsWith("[");
    throw new ValueError(error.problem, `${outer}${isAttached ? "" : "."}${error.field}`);
  }
}
