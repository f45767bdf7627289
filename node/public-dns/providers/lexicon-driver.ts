// The Python program that calls Lexicon's library. Lexicon's own command would start and sign in again for each record,
// which is too slow for a failover, and it hides Retry-After.

/** Answers each line of JSON on standard input with one line. lexicon.ts has the types of both. */
export const lexiconDriver = `
import argparse, contextlib, functools, importlib.metadata, json, os, sys, tempfile

def prepare(request, authorities):
    import lexicon
    import requests, tldextract
    # Lexicon sets no timeout, and a stalled request would hold up a failover.
    requests.Session.request = functools.partialmethod(requests.Session.request, timeout=10)
    # The list of public suffixes would be downloaded at every start.
    local = [url for url in tldextract.tldextract.PUBLIC_SUFFIX_LIST_URLS if url.startswith("file:")]
    tldextract.TLDExtract = functools.partial(tldextract.TLDExtract, suffix_list_urls=local)
    tldextract.extract = tldextract.TLDExtract(cache_dir=None)
    print(request["authorities"], file=authorities, flush=True)
    os.environ["REQUESTS_CA_BUNDLE"] = f"/proc/self/fd/{authorities.fileno()}"
    return importlib.metadata.version("dns-lexicon")

def connect(request, stack):
    from lexicon.client import Client
    from lexicon.config import ConfigResolver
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
        return stack.enter_context(client).provider
    client.provider.authenticate()
    return client.provider

# Namecheap replaces the whole zone with each write. Lexicon omits the mail setting, without which MX records are dropped.
def keep_email_type(api):
    call, kept = api.call, {}
    def keeping(command, payload):
        xml = call(command, {**kept, **payload} if command.endswith("setHosts") else payload)
        for element in xml.iterfind(".//*[@EmailType]"):
            kept["EmailType"] = element.get("EmailType")
        return xml
    api.call = keeping

def failure(error):
    found = {"kind": type(error).__name__, "text": str(error)}
    response = getattr(error, "response", None)
    if hasattr(response, "status_code"):
        found.update(status=response.status_code, text=response.text, retryAfter=response.headers.get("Retry-After"))
    return found

def delete(zone, record, listed):
    identifier, fields = record.get("id"), (record["type"], record["name"], record["content"])
    # Hetzner has no ids, and at Route 53 all records of a set have the same one.
    if identifier and sum(one.get("id") == identifier for one in listed) == 1:
        return zone.delete_record(identifier, *fields)
    if any(one["name"] != record["name"] for one in zone.list_records(*fields)):
        raise RuntimeError("the record has no id, and its name also matches other records")
    return zone.delete_record(None, *fields)

def write(zone, request, listed):
    from lexicon.config import DictConfigSource
    zone.config.add_config_source(DictConfigSource({"ttl": request["ttl"]}), 0)
    is_new = request["call"] == "add"
    done = zone.create_record(*request["record"]) if is_new else delete(zone, listed[request["index"]], listed)
    if done is False:
        raise RuntimeError("the change was rejected")

# Providers print and log, credentials included.
responses = os.fdopen(os.dup(1), "w")
for descriptor in (1, 2):
    os.dup2(os.open(os.devnull, os.O_WRONLY), descriptor)

with tempfile.TemporaryFile("w") as authorities, contextlib.ExitStack() as stack:
    for line in sys.stdin.buffer:
        request, response = json.loads(line), {}
        try:
            if request["call"] == "prepare":
                response["version"] = prepare(request, authorities)
            elif request["call"] == "connect":
                stack.close()
                zone = connect(request, stack)
                if request["provider"] == "namecheap":
                    keep_email_type(zone.client)
            elif request["call"] == "list":
                listed = list(zone.list_records())
                fields = ("type", "name", "content", "ttl")
                response["records"] = [{field: str(one.get(field)) for field in fields} for one in listed]
            else:
                write(zone, request, listed)
        except Exception as error:
            response["failure"] = failure(error)
        print(json.dumps(response), file=responses, flush=True)
`
