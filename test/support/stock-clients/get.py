"""Requests each URL with the library that the first argument names. See clients.ts for the interface."""

import os
import pathlib
import ssl
import sys
import urllib.parse
import urllib.request

TOKEN = os.environ.get("TOKEN")
HEADERS = {"authorization": f"Bearer {TOKEN}"} if TOKEN else {}


def with_requests(url):
    import requests

    certificate = None if TOKEN else ("client.pem", "client.key")
    return requests.get(url, headers=HEADERS, verify="root.pem", cert=certificate, timeout=60).status_code


def with_urllib(url):
    context = ssl.create_default_context(cafile="root.pem")
    assert context.verify_flags & ssl.VERIFY_X509_STRICT
    if not TOKEN:
        context.load_cert_chain("client.pem", "client.key")
    with urllib.request.urlopen(urllib.request.Request(url, headers=HEADERS), context=context, timeout=60) as response:
        return response.status


def with_grpcio(url):
    """Calls a method that needs a login. For an address, the URL's fragment is the name to verify."""
    import grpc

    parts = urllib.parse.urlsplit(url)
    files = ["root.pem"] if TOKEN else ["root.pem", "client.key", "client.pem"]
    credentials = grpc.ssl_channel_credentials(*(pathlib.Path(name).read_bytes() for name in files))
    options = [("grpc.default_authority", parts.fragment)] if parts.fragment not in ("", parts.hostname) else []
    with grpc.secure_channel(parts.netloc, credentials, options) as channel:
        try:
            channel.unary_unary("/pi_controller.v1.NodeAgent/HealthCheck")(b"", metadata=list(HEADERS.items()), timeout=60)
        except grpc.RpcError as error:
            return error.details()
    return 200


get = {"requests": with_requests, "urllib": with_urllib, "grpcio": with_grpcio}[sys.argv[1]]
for url in sys.argv[2:]:
    try:
        print(str(get(url)).replace("\n", " "))
    except OSError as error:
        print(error)
