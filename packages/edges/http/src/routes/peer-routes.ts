import { X509Certificate } from "node:crypto";
import type { CertificateUseCases } from "@pi-controller/access";
import { type Access, type Health, healthSchema } from "@pi-controller/schema";
import type { AcceptKeyedReport } from "@pi-controller/schema/payload";
import * as z from "zod";
import type { Caller } from "../access/caller.ts";
import { REPORT_PREFIX } from "../http/http-redirect.ts";
import { methodNotAllowed } from "../http/problem.ts";
import { type Route, type RouteAnswer, route } from "./route.ts";

/** @param openApi reads the OpenAPI document of /api/v2 */
export function peerRoutes(openApi: () => Promise<unknown>): readonly Route[] {
  return [
    route({
      method: "GET",
      path: "/api/v2/openapi.json",
      operationId: "openApiGet",
      access: "authenticated",
      tag: "peer",
      summary: "Get this OpenAPI document",
      answers: {
        200: { description: "An OpenAPI 3.1 document", body: z.looseObject({ openapi: z.string() }) },
      },
      handle: async () => ({ status: 200, body: await openApi() }),
    }),
  ];
}

/** The right to see the individual health checks. */
export const healthAccess: Access = { verb: "get", resource: "health" };

/**
 * Public, because process supervisors and load balancers have no login, and need only yes or no.
 *
 * @param maySeeChecks whether a caller may see the individual checks
 */
export function healthRoutes(
  health: () => Health,
  maySeeChecks: (caller: Caller) => boolean,
): readonly Route[] {
  const shared = {
    method: "GET",
    tag: "peer",
    description: "Users with the right to get health also see each check and its result.",
    access: "public",
  } as const;
  const answer = (caller: Caller, question: "live" | "ready"): RouteAnswer => {
    const found = health();
    return {
      status: found[question] ? 200 : 503,
      body: maySeeChecks(caller) ? found : { ...found, checks: [] },
    };
  };
  return [
    route({
      ...shared,
      path: "/healthz",
      operationId: "getLiveness",
      summary: "Check whether the peer is working or needs a restart",
      answers: {
        200: { description: "The peer is working", body: healthSchema },
        503: { description: "The peer needs a restart", body: healthSchema },
      },
      handle: ({ caller }) => answer(caller, "live"),
    }),
    route({
      ...shared,
      path: "/readyz",
      operationId: "getReadiness",
      summary: "Check whether the peer is ready",
      answers: {
        200: { description: "The peer is ready", body: healthSchema },
        503: { description: "The peer is not ready", body: healthSchema },
      },
      handle: ({ caller }) => answer(caller, "ready"),
    }),
  ];
}

const PEM = "application/x-pem-file";
/** The media type that browsers and phones offer to install. */
const DER = "application/x-x509-ca-cert";

/** Serves the mesh's root certificate, which is public. The short paths are for typing into a phone. */
export function certificateRoutes(
  certificates: Pick<CertificateUseCases, "rootCertificate">,
): readonly Route[] {
  const pemRoute = (path: string, operationId: string) =>
    route({
      method: "GET",
      path,
      operationId,
      tag: "certificates",
      summary: "Get the mesh's root certificate as PEM",
      access: "public",
      answers: { 200: { description: "PEM", body: PEM } },
      handle: () => ({
        status: 200,
        body: certificates.rootCertificate(),
        headers: { "content-disposition": 'attachment; filename="pi-controller-root.pem"' },
      }),
    });
  return [
    pemRoute("/api/v2/certificates/root", "getRootCertificate"),
    pemRoute("/root.pem", "downloadRootCertificatePem"),
    route({
      method: "GET",
      path: "/root.crt",
      operationId: "downloadRootCertificate",
      tag: "certificates",
      summary: "Get the mesh's root certificate as DER, for browsers and phones",
      access: "public",
      answers: { 200: { description: "DER", body: DER } },
      handle: () => ({
        status: 200,
        // No Content-Disposition: with it, phones save the file instead of offering to install it.
        body: new X509Certificate(certificates.rootCertificate()).raw,
      }),
    }),
  ];
}

const REPORT_METHODS = ["GET", "POST", "PUT"];

/**
 * For devices that can send neither a header nor TLS, so that their key has to be in the path. The route matches every method and
 * every longer path, and has no `params`, so that no error and no audit record repeats the key. As for any GET, only refusals are
 * audited. The response says nothing about the sensor's values.
 */
export function reportRoute(accept: AcceptKeyedReport): Route {
  return {
    method: "GET",
    path: `${REPORT_PREFIX}{key}`,
    isPrefix: true,
    access: "public",
    operationId: "reportByUrl",
    tag: "devices",
    summary: "Report values to the sensor that has this key",
    answers: { 200: { description: "Done", body: "text/plain" } },
    async answer(request) {
      if (!REPORT_METHODS.includes(request.method))
        throw methodNotAllowed(request.method, "A report URL", REPORT_METHODS);
      await accept(request.params["key"]?.split("&")[0] ?? "", async () => {
        const { readLooseBody } = await import("./loose-body.ts");
        return (await readLooseBody(request, "values")).entries;
      });
      return { status: 200, body: "OK\n" };
    },
  };
}
