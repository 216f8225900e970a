# make demo-deploy [SUITE=trixie] [FLAVOUR=mysql [TREE=DIR]] [DEB=FILE]: five bare hosts of this machine become a
# verified cluster (deploy/demo/deploy, docs/start/deploy.md). It needs root.

.PHONY: demo-deploy

OWN_SUITE = $(shell . /etc/os-release && echo $$VERSION_CODENAME)
OTHER_SUITE = $(filter-out $(OWN_SUITE),$(SUITE))

demo-deploy: deps
	@deploy/deps --also debootstrap systemd-container e2fsprogs openssh-client
	@jepsen/lab/host check
	@$(MAKE) --no-print-directory -j2 build
	@$(if $(DEB),:,$(if $(OTHER_SUITE),deploy/deb-for $(SUITE),$(MAKE) --no-print-directory deb))
	@$(TEST_ENV) $(PYTHON) deploy/demo/deploy/deploy_demo.py --suite '$(SUITE)' --flavour '$(FLAVOUR)' --tree '$(TREE)' \
	    --deb "$(or $(DEB),$$(ls build/deb$(OTHER_SUITE:%=-%)/regent_*.deb))"
