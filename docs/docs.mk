# `make docs` writes the pages that are made from tables. They are committed, and tests check that they are current.

.PHONY: docs docs-openapi

docs: docs-openapi
docs-openapi: $(B)/regent
	$< --openapi >docs/openapi.yaml
