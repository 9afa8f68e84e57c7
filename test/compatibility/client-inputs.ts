// The arguments of `work` in client-program.ts.
import type { Pi } from "./client-program.ts";
import type { Names } from "./match.ts";

/** Two peers as `work` takes them. */
export function pisOf(names: Names): readonly [Pi, Pi] {
  const pi = (name: string) => {
    const of = (what: string) => names.get(`${name}-${what}`) ?? "";
    return { url: of("url"), code: of("code"), address: of("address") };
  };
  return [pi("pi-a"), pi("pi-b")];
}

/** PKCS #10, which has no expiry date. */
export const certificateRequest = `-----BEGIN CERTIFICATE REQUEST-----
MIHIMG8CAQAwDTELMAkGA1UEAwwCY2kwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNC
AATHloujvPBSk8/RvD3g6APhTYnZolAHpmCba9U0yYzuAN6XZuBKvt78oZ3nAWKB
R8lCNBTCq8IxxTWDdajAhukRoAAwCgYIKoZIzj0EAwIDSQAwRgIhAPpOQptLZNRP
+vFcpDH3L6yewlEbqYCmYMbG2hpOzRylAiEAmACI+lqvbVcXT2Cpqa3brBeVQUkF
r0cxAOVY6/wngMs=
-----END CERTIFICATE REQUEST-----
`;
