"""Lists every kind that Kubernetes' generated Python client knows and the server serves. Prints the counts as JSON.

The client's models raise an error for a missing required field, or a value that is not in an enum.
"""
import json
import re

from kubernetes import client, config
from kubernetes.client.rest import ApiException

config.load_kube_config()
counts = {}
for api_name in dir(client):
    if not re.fullmatch(r"\w+V\d\w*Api", api_name):
        continue
    api = getattr(client, api_name)()
    for method in dir(api):
        if not method.startswith("list_") or re.search("namespaced|with_http_info", method):
            continue
        try:
            counts[f"{api_name}.{method}"] = len(getattr(api, method)().items)
        except ApiException as error:
            # The client is older than the server, and knows versions that Kubernetes has removed.
            if error.status != 404:
                raise
print(json.dumps(counts))
