import * as contract from "@pi-controller/access/contract";
import {
  type BackupPreviewRequest,
  backupPreviewSchema,
  newTerminalLoginSchema,
  type PasswordChange,
  type PiLogin,
  type RecoveryRequest,
  type RestoreRequest,
  recoveryResultSchema,
  revealedCodeSchema,
  type SetupRequest,
  sessionStatusSchema,
  setupResultSchema,
  type TerminalLoginRequest,
  terminalLoginStateSchema,
} from "@pi-controller/schema";
import type { CallOptions } from "./call-options.ts";
import { type HttpConnection, segment } from "./http.ts";
import { loginClient } from "./login-client.ts";
import type { ProcedureCalls } from "./procedure-client.ts";

/** A Pi Zero is slow to check a password and years of signatures. */
const RESTORE_TIMEOUT_MS = 5 * 60_000;

export type SessionClient = ReturnType<typeof sessionClient>;

const TERMINAL_LOGINS = "/api/v2/terminal-logins";

/**
 * Logins, and the set-up of a new node. Logging in and setting up are plain HTTP routes and not
 * procedures, because they set cookies or have no user yet. Everything else goes through `call`.
 */
export function sessionClient(http: HttpConnection, { callVoid, call }: ProcedureCalls) {
  return {
    session: {
      ...loginClient(http, () => sessionStatusSchema),
      /** @throws MeshError UNAUTHENTICATED with the field `password` if the current password is wrong */
      changePassword: (change: PasswordChange, options?: CallOptions) =>
        callVoid(contract.changePassword, change, options),
      /** Resets an admin with the emergency kit. Needs no login. @throws MeshError INVALID_ARGUMENT naming what is wrong */
      recover: (body: RecoveryRequest, options?: CallOptions) =>
        http.read({ method: "POST", path: "/api/v2/recovery", body }, recoveryResultSchema, {
          timeoutMs: RESTORE_TIMEOUT_MS,
          ...options,
        }),
      /** Whom an invitation is for. Needs no login. @throws MeshError NOT_FOUND; FAILED_PRECONDITION once it has expired */
      findInvitation: (token: string, options?: CallOptions) =>
        http.read(
          { method: "POST", path: `${contract.INVITATIONS_PATH}/find`, body: { token } },
          contract.invitationSchema,
          options,
        ),
      /** Sets the invited user's password. Needs no login. @throws MeshError as `findInvitation` */
      acceptInvitation: (body: contract.InvitationAcceptance, options?: CallOptions) =>
        http.read(
          { method: "POST", path: `${contract.INVITATIONS_PATH}/accept`, body },
          contract.invitationSchema,
          options,
        ),
      jwt: (options?: CallOptions) => call(contract.createJwt, {}, options),
      /** A token that only allows emergency stops, on any node, in case this one becomes unreachable. */
      stopPass: (options?: CallOptions) => call(contract.createStopPass, {}, options),
      /** Requests a login that the user approves on the node's web page. */
      beginTerminalLogin: (body: TerminalLoginRequest, options?: CallOptions) =>
        http.read({ method: "POST", path: TERMINAL_LOGINS, body }, newTerminalLoginSchema, options),
      /** Whether the login has been approved. @throws MeshError NOT_FOUND once it has expired */
      terminalLogin(id: string, options?: CallOptions) {
        const path = `${TERMINAL_LOGINS}/${segment(id)}`;
        return http.read({ method: "GET", path }, terminalLoginStateSchema, options);
      },
    },
    /**
     * Gets the set-up code of a node that is not set up yet, for the user and password that Raspberry Pi Imager gave it.
     *
     * @throws MeshError INVALID_ARGUMENT with the field `piPassword`, RESOURCE_EXHAUSTED, FAILED_PRECONDITION
     */
    setupCode: async (body: PiLogin, options?: CallOptions) =>
      (await http.read({ method: "POST", path: "/api/v2/setup/code", body }, revealedCodeSchema, options))
        .code,
    /** Creates a mesh, on a node that is not set up yet. @throws MeshError INVALID_ARGUMENT with the field `code` */
    setup: (body: SetupRequest, options?: CallOptions) =>
      http.read({ method: "POST", path: "/api/v2/setup", body }, setupResultSchema, options),
    /** Shows what `restore` would restore. @throws MeshError INVALID_ARGUMENT naming `code`, `backup` or `key` */
    previewBackup: (body: BackupPreviewRequest, options?: CallOptions) =>
      http.read(
        { method: "POST", path: "/api/v2/setup/preview-backup", body, bearer: encodeURIComponent(body.code) },
        backupPreviewSchema,
        { timeoutMs: RESTORE_TIMEOUT_MS, ...options },
      ),
    /** Restores a mesh from a backup, on a node that is not set up yet. @throws MeshError INVALID_ARGUMENT naming what is wrong */
    restore: (body: RestoreRequest, options?: CallOptions) =>
      http.read(
        // The node accepts a large body only if the set-up code is in the header.
        { method: "POST", path: "/api/v2/setup/restore", body, bearer: encodeURIComponent(body.code) },
        setupResultSchema,
        { timeoutMs: RESTORE_TIMEOUT_MS, ...options },
      ),
  };
}
