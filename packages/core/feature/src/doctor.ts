/** The result of one of the doctor's checks. Users share its report, so it must contain no secret, host name or address. */
export interface DoctorFinding {
  /** `warning`: it works, but not as well as it could. `skipped`: it could not be checked, or does not apply. */
  readonly status: "ok" | "warning" | "failed" | "skipped";
  readonly detail: string;
  /** How to fix a warning or failure. */
  readonly fix?: string | undefined;
}
