# `make docs` writes the pages that are made from tables. They are committed, and tests check that they are current.

.PHONY: docs docs-openapi docs-commands

docs: docs-commands
docs-commands: $(B)/regent
	$< help markdown >docs/reference/commands.md

docs: docs-openapi
docs-openapi: $(B)/regent
	$< --openapi >docs/openapi.yaml

.PHONY: docs-reference
docs: docs-reference
docs-reference: $(B)/tests/unit/test_reference
	GOLDEN=write $<

.PHONY: docs-config
docs: docs-config
docs-config: $(B)/config-manual
	$< >docs/reference/config.md
