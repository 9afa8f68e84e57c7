// /api/v1 guesses a client's age from its headers, because each release rejects the kinds of devices and rules that came later.
import { isDeepStrictEqual } from "node:util";
import { EXTENDED_JSON } from "@pi-controller/procedures/v1";
import type * as z from "zod";
import type { RawRequest } from "../routes/route.ts";
import type { Adapter } from "./adapter.ts";

/** Tools that have no schema to fail on, whatever they accept. */
const GENERIC_CLIENT = /^(curl|wget|httpie|python-requests|postman)/i;

/** Clients of 0.2.0 and earlier send no revision, but exactly one of these headers. They drop the fields that they do not know. */
export function isFromOlderClient({ method, rawHeaders: { accept } }: RawRequest): boolean {
  return (
    (method === "PUT" && accept === "application/json") || accept === `${EXTENDED_JSON}, application/json`
  );
}

interface Narrowing<Output> {
  readonly whole: z.ZodType<Output>;
  /** What the first releases can read. */
  readonly basic: z.ZodType;
  /** @returns the part that fits `basic`, or undefined if there is none */
  readonly toBasic: (output: Output) => unknown;
  /** For a list: the part that release 0.2.0 can read. */
  readonly toOlder?: (output: Output) => Output;
}

/**
 * Plain JSON has only what the first releases can read, and anything more is sent as `EXTENDED_JSON`. A program that does not ask
 * for that may have been written against such a release, so its lists are narrowed.
 */
export function negotiating<Output>({ basic, toBasic, toOlder, whole }: Narrowing<Output>): Adapter {
  return {
    schemas: { body: basic, extendedBody: whole },
    answer(answer, request) {
      const { accept = "", "user-agent": userAgent = "" } = request.rawHeaders;
      const output = answer.body as Output;
      const body = toOlder !== undefined && isFromOlderClient(request) ? toOlder(output) : output;
      const narrowed = accept.toLowerCase().includes(EXTENDED_JSON) ? undefined : toBasic(body);
      const headers = { ...answer.headers, vary: "Accept" };
      if (isDeepStrictEqual(narrowed, body)) return { ...answer, headers };
      if (narrowed === undefined || GENERIC_CLIENT.test(userAgent))
        return { ...answer, body, headers: { ...headers, "content-type": EXTENDED_JSON } };
      const omitted = `Newer items. For all, send Accept: ${EXTENDED_JSON}`;
      return { ...answer, body: narrowed, headers: { ...headers, "x-omitted": omitted } };
    },
  };
}
