// The Python program that calls Lexicon's library. Lexicon's own command would start and sign in again for each record,
// which is too slow for a failover, and it hides Retry-After.

/** Reads one request as JSON from standard input, and prints one response. lexicon.ts has the types of both. */
export const lexiconDriver = `
import argparse, contextlib, functools, json, os, sys, tempfile

def connect(request, stack):
    from lexicon.client import Client
    from lexicon.config import ConfigResolver
    import requests, tldextract
    # Lexicon sets no timeout, and a stalled request would hold up a failover.
    requests.Session.request = functools.partialmethod(requests.Session.request, timeout=10)
    # The list of public suffixes would be downloaded at every start.
    local = [url for url in tldextract.tldextract.PUBLIC_SUFFIX_LIST_URLS if url.startswith("file:")]
    tldextract.TLDExtract = functools.partial(tldextract.TLDExtract, suffix_list_urls=local)
    provider, zone, options = request["provider"], request["zone"], request["options"]
    config = {"provider_name": provider, "domain": zone, "delegated": zone, "ttl": request["ttl"], provider: options}
    client = Client(ConfigResolver().with_dict({**config, "action": "list", "type": "A"}))
    parser = argparse.ArgumentParser()
    is_recent = hasattr(client, "__enter__")
    if is_recent:
        client.provider_class.configure_parser(parser)
    else:
        sys.modules[type(client.provider).__module__].provider_parser(parser)
    known = vars(parser.parse_args([]))
    if not set(options) <= set(known):
        raise ValueError("the provider takes only these options: " + ", ".join(known))
    client.config.with_dict({provider: known})
    if is_recent:
        return stack.enter_context(client)
    client.provider.authenticate()
    return client.provider

def failure(error):
    found = {"kind": type(error).__name__, "text": str(error)}
    response = getattr(error, "response", None)
    if hasattr(response, "status_code"):
        found.update(status=response.status_code, text=response.text, retryAfter=response.headers.get("Retry-After"))
    return found

def apply(zone, changes):
    try:
        for action, *record in changes:
            done = zone.create_record(*record) if action == "add" else zone.delete_record(None, *record)
            if done is False:
                raise RuntimeError("the change was rejected")
    except Exception as error:
        if failure(error).get("status") in (401, 429):
            raise
        return failure(error)

def serve(request):
    with contextlib.ExitStack() as stack:
        stack.enter_context(contextlib.redirect_stdout(sys.stderr))
        authorities = stack.enter_context(tempfile.TemporaryFile("w"))
        print(request["authorities"], file=authorities, flush=True)
        os.environ["REQUESTS_CA_BUNDLE"] = f"/proc/self/fd/{authorities.fileno()}"
        zone = connect(request, stack)
        if "updates" in request:
            return {"failures": [apply(zone, changes) for changes in request["updates"]]}
        fields = ("type", "name", "content", "ttl")
        return {"records": [{field: str(one.get(field)) for field in fields} for one in zone.list_records()]}

try:
    print(json.dumps(serve(json.load(sys.stdin.buffer))))
except Exception as error:
    print(json.dumps({"failure": failure(error)}))
`
