import type { OwnIdentityPort } from "../routes/enrolment-routes.ts";

/** A machine whose identity no other machine shares. */
export const memoryIdentity: OwnIdentityPort = {
  answer: () => ({ sign: { text: "{}", signature: "A".repeat(86) }, dismissals: [] }),
};
